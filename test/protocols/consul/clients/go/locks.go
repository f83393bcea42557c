package main

import (
	"errors"

	"github.com/hashicorp/consul/api"
)

// Two clients compete for a lock. The second acquires it after the first releases it, and is notified when it loses it.
func lock(client *api.Client) error {
	options := func(value string) *api.LockOptions {
		return &api.LockOptions{Key: "go/lock", Value: []byte(value), SessionTTL: "10s", MonitorRetries: 3}
	}
	first, err := client.LockOpts(options("first"))
	if err != nil {
		return err
	}
	lost, err := first.Lock(nil)
	if err := errors.Join(err, check(lost != nil, "the first did not get the lock")); err != nil {
		return err
	}
	once := options("impatient")
	once.LockTryOnce = true
	once.LockWaitTime = 1
	impatient, err := client.LockOpts(once)
	if err != nil {
		return err
	}
	got, err := impatient.Lock(nil)
	if err := errors.Join(err, check(got == nil, "a held lock was given away")); err != nil {
		return err
	}

	second, err := client.LockOpts(options("second"))
	if err != nil {
		return err
	}
	type result struct {
		lost <-chan struct{}
		err  error
	}
	waiting := make(chan result, 1)
	go func() {
		lost, err := second.Lock(nil)
		waiting <- result{lost, err}
	}()
	if err := first.Unlock(); err != nil {
		return err
	}
	held := <-waiting
	if err := errors.Join(held.err, check(held.lost != nil, "the second did not get the lock")); err != nil {
		return err
	}
	pair, _, err := client.KV().Get("go/lock", nil)
	if err := errors.Join(err, check(string(pair.Value) == "second" && pair.Session != "", "the lock is %+v", pair)); err != nil {
		return err
	}
	// Destroying the session revokes the lock.
	if _, err := client.Session().Destroy(pair.Session, nil); err != nil {
		return err
	}
	<-held.lost
	if err := second.Unlock(); err != nil && !errors.Is(err, api.ErrLockNotHeld) {
		return err
	}
	return second.Destroy()
}

// A semaphore admits two of three contenders at a time.
func semaphore(client *api.Client) error {
	const places = 2
	holders := make([]*api.Semaphore, 3)
	for i := range holders {
		holder, err := client.SemaphoreOpts(&api.SemaphoreOptions{Prefix: "go/semaphore", Limit: places, SessionTTL: "10s"})
		if err != nil {
			return err
		}
		holders[i] = holder
	}
	for _, holder := range holders[:places] {
		lost, err := holder.Acquire(nil)
		if err := errors.Join(err, check(lost != nil, "no place, though one is free")); err != nil {
			return err
		}
	}
	got := make(chan error, 1)
	go func() {
		lost, err := holders[places].Acquire(nil)
		got <- errors.Join(err, check(lost != nil, "no place after one was given back"))
	}()
	// The third contender is waiting once its key exists, because no slot has been released yet.
	err := until("the third stands in line", func() (bool, error) {
		keys, _, err := client.KV().Keys("go/semaphore/", "", nil)
		return len(keys) == 4, err
	})
	if err := errors.Join(err, holders[0].Release(), <-got); err != nil {
		return err
	}
	for _, holder := range holders[1:] {
		if err := holder.Release(); err != nil {
			return err
		}
	}
	return holders[0].Destroy()
}
