package main

import (
	"errors"
	"fmt"

	"github.com/hashicorp/consul/api"
)

func keys(client *api.Client) error {
	kv := client.KV()
	none, meta, err := kv.Get("go/none", nil)
	if err != nil {
		return err
	}
	if err := check(none == nil && meta.LastIndex > 0 && meta.KnownLeader, "of a missing key: %v %+v", none, meta); err != nil {
		return err
	}
	pair := &api.KVPair{Key: "go/a b/ç", Value: []byte{0, 255, 1}, Flags: api.LockFlagValue}
	if _, err := kv.Put(pair, nil); err != nil {
		return err
	}
	read, meta, err := kv.Get(pair.Key, nil)
	if err != nil {
		return err
	}
	if err := check(read != nil && string(read.Value) == string(pair.Value) && read.Flags == pair.Flags, "read %+v", read); err != nil {
		return err
	}
	stale := *read
	stale.ModifyIndex--
	wrote, _, err := kv.CAS(&stale, nil)
	if err := errors.Join(err, check(!wrote, "a cas with an old index wrote")); err != nil {
		return err
	}

	// A blocking query returns when the key is written.
	done := make(chan error, 1)
	go func() {
		changed, after, err := kv.Get(pair.Key, &api.QueryOptions{WaitIndex: meta.LastIndex, WaitTime: patience})
		if err == nil {
			err = check(string(changed.Value) == "new" && after.LastIndex > meta.LastIndex, "woke with %+v %+v", changed, after)
		}
		done <- err
	}()
	read.Value = []byte("new")
	wrote, _, err = kv.CAS(read, nil)
	if err := errors.Join(err, check(wrote, "a cas with the right index did not write"), <-done); err != nil {
		return err
	}

	names, _, err := kv.Keys("go/", "/", nil)
	if err := errors.Join(err, check(fmt.Sprint(names) == "[go/a b/]", "keys are %v", names)); err != nil {
		return err
	}
	pairs, _, err := kv.List("go/", (&api.QueryOptions{RequireConsistent: true}))
	if err := errors.Join(err, check(len(pairs) == 1, "the list has %d", len(pairs))); err != nil {
		return err
	}
	_, err = kv.DeleteTree("go/", nil)
	return err
}

func transactions(client *api.Client) error {
	set := func(key string) *api.TxnOp {
		return &api.TxnOp{KV: &api.KVTxnOp{Verb: api.KVSet, Key: key, Value: []byte("x"), Flags: api.SemaphoreFlagValue}}
	}
	absent := &api.TxnOp{KV: &api.KVTxnOp{Verb: api.KVCheckNotExists, Key: "go/txn/1"}}
	ok, response, _, err := client.Txn().Txn(api.TxnOps{absent, set("go/txn/1"), set("go/txn/2")}, nil)
	if err := errors.Join(err, check(ok && len(response.Results) == 2, "the first: %v %+v", ok, response)); err != nil {
		return err
	}
	ok, response, _, err = client.Txn().Txn(api.TxnOps{set("go/txn/3"), absent}, nil)
	if err := errors.Join(err, check(!ok && len(response.Errors) == 1 && response.Errors[0].OpIndex == 1, "the second: %v %+v", ok, response)); err != nil {
		return err
	}
	pair, _, err := client.KV().Get("go/txn/3", nil)
	return errors.Join(err, check(pair == nil, "a transaction that failed wrote"))
}
