package quorate

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"time"
)

const (
	firstListWait, ejectionTime = 10 * time.Second, 10 * time.Second
	roomWait                    = 3 * time.Second  // How long a pick waits for room in a full poll.
	outageTime                  = 12 * time.Second // A longer time without a response than any poll takes.
	healingTime                 = 15 * time.Second // Leases that have expired in a partition return within this time after it.
)

type target struct {
	Instance
	Share, credit float64
	Standby       bool
}

// An instanceList is the state of a service while the client follows it.
type instanceList struct {
	handle    *Service
	client    *Client
	name      string
	settled   context.Context // Ends with the first current list, or once none can be expected.
	settle    context.CancelFunc
	polled    chan struct{} // Closed once there is room in the poll.
	isCached  bool
	createdAt time.Time
	usedAt    time.Time // The table's lock guards it.

	mu           sync.Mutex
	tag          string
	err          error
	targets      []*target // Nil until the first list.
	cache        *cache    // Set while the list is from the cache file, and no member has confirmed it.
	isSearching  bool      // True once a stale response has made the first pick wait for the other members.
	ejectedUntil map[string]time.Time
	asOf         time.Time // When the list was last known to be current.
	neededAt     time.Time // When the service last had instances, or no member could tell.
	// The last list that had instances. It replaces an empty one that arrives just after an outage.
	vanished                    []*target
	vanishedUntil, healingUntil time.Time
	isCutOff, isUnsaved         bool
}

func newInstanceList(c *Client, name string) *instanceList {
	s := &instanceList{client: c, name: name, handle: &Service{c, name}, ejectedUntil: map[string]time.Time{}}
	s.settled, s.settle = context.WithCancel(context.Background())
	s.polled, s.createdAt, s.neededAt = make(chan struct{}), time.Now(), time.Now()
	s.isCached = s.loadCache()
	return s
}

// onAdded is called once the poll carries the service.
func (s *instanceList) onAdded() {
	if close(s.polled); s.isCached {
		go s.awaitCluster()
	}
}

func (s *instanceList) isPolled() bool {
	select {
	case <-s.polled:
		return true
	default:
		return false
	}
}

// usage needs the table's lock.
func (s *instanceList) usage() usage {
	s.mu.Lock()
	defer s.mu.Unlock()
	u := usage{list: s, hasInstances: len(s.targets) > 0 || time.Now().Before(s.vanishedUntil)}
	unused, isSettled := time.Since(s.usedAt), s.settled.Err() != nil
	if !s.isPolled() || (isSettled && !u.hasInstances) {
		u.idle = min(unused, time.Since(s.neededAt))
	}
	if u.hasInstances {
		// The permission for a service may have been removed before its instances.
		u.isExpendable = unused > firstListWait && s.err != nil
	} else {
		u.isExpendable = unused > firstListWait || isSettled
	}
	return u
}

func (s *instanceList) report() report {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.targets == nil {
		return report{Name: s.name, Tag: s.tag}
	}
	return report{Name: s.name, Tag: s.tag, AgeMs: max(1, time.Since(s.asOf).Milliseconds())}
}

func (s *instanceList) giveUpWaiting() {
	s.stopWaiting()
	s.settle()
}

func (s *instanceList) patience() time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case s.settled.Err() != nil:
		return 0
	case s.isSearching:
		return stalePatience
	case s.cache != nil:
		return cachePatience
	}
	return requestTimeout
}

// flush has nothing to wait for, because the goroutine that polls writes the file.
func (s *instanceList) flush(context.Context) {}

// stopWaiting lets picks use the list, if there is one, even if it is stale or cached.
func (s *instanceList) stopWaiting() {
	s.checkCache()
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.settled.Err() != nil || s.tag == "" {
		return
	}
	if p := s.client.process; s.cache != nil && p.ctx.Err() == nil {
		s.cache.logUse(p.failure())
	}
	s.settle()
}

func (s *instanceList) receive(u update) <-chan struct{} {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.tag, s.err = u.Tag, u.err(); s.err == nil {
		if s.noteRecovery(); len(s.targets) > 0 {
			s.vanished, s.vanishedUntil, s.neededAt = s.targets, s.healingUntil, time.Now()
		}
		s.use(u.Instances)
		s.cache, s.isUnsaved = nil, true
	} else if s.settled.Err() == nil {
		// The cache does not stand in for a service that the cluster withholds.
		s.cache, s.targets = nil, nil
	}
	return nil
}

func (s *instanceList) use(targets []*target) {
	for _, each := range targets {
		// A random credit keeps consumers from all starting with the same instance.
		each.Service, each.credit = s.name, rand.Float64()*each.Share
	}
	s.targets = targets
}

func (s *instanceList) onPolled(result pollResult) {
	s.mu.Lock()
	s.notePoll(result)
	list, isUnsaved := cachedList{Tag: s.tag, Instances: s.targets}, s.isUnsaved
	asOf, isCutOff := s.asOf, s.isCutOff
	s.isUnsaved = false
	s.mu.Unlock()
	if !isCutOff || result.isOutage {
		s.stopWaiting()
	}
	if isUnsaved {
		list.label = s.client.process.transport.label(s.name, asOf)
		s.saveCache(list)
	}
}

func (s *instanceList) notePoll(result pollResult) {
	if result.err == nil && s.tag != "" {
		s.noteRecovery()
		if asOf := time.Now().Add(-result.stale); asOf.After(s.asOf) {
			s.asOf = asOf
		}
		if result.stale == 0 && s.cache != nil && s.err == nil {
			// The cached list is current, but its label may not be.
			s.cache, s.isUnsaved = nil, true
		} else if result.stale > 0 && !s.isSearching && s.settled.Err() == nil {
			s.isSearching = true
			time.AfterFunc(staleAfter, s.stopWaiting)
		}
	}
	wasCutOff := s.isCutOff
	if s.isCutOff = result.err != nil || result.stale > 0; s.isCutOff || wasCutOff {
		s.neededAt = time.Now()
	}
}

func (s *instanceList) noteRecovery() {
	if s.isCutOff || (s.settled.Err() != nil && time.Since(s.asOf) > outageTime) {
		s.healingUntil = time.Now().Add(healingTime)
	}
}

func (s *instanceList) pick(ctx context.Context) (Instance, error) {
	if s.settled.Err() == nil {
		deadline := time.Now().Add(firstListWait)
		if await(ctx, s.polled, roomWait-time.Since(s.createdAt)); !s.isPolled() {
			return Instance{}, fmt.Errorf("quorate: cannot discover %s: %w", s.name, withContext(ctx, errNoRoom))
		}
		await(ctx, s.settled.Done(), time.Until(deadline))
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.targets == nil {
		p := s.client.process
		err := withContext(ctx, cmp.Or(s.err, p.retries.err(), p.ctx.Err(), errTimedOut))
		return Instance{}, fmt.Errorf("quorate: cannot discover %s: %w", s.name, err)
	}
	targets := s.targets
	if len(targets) == 0 && time.Now().Before(s.vanishedUntil) {
		targets = s.vanished
	} else if len(targets) == 0 {
		return Instance{}, fmt.Errorf("%w of %s", ErrNoInstance, s.name)
	}
	maps.DeleteFunc(s.ejectedUntil, func(_ string, until time.Time) bool { return time.Now().After(until) })
	live := avoid(targets, func(t *target) bool { return !s.ejectedUntil[t.ID].IsZero() })
	candidates := avoid(live, func(t *target) bool { return t.Standby })
	// Smooth weighted round robin, as in nginx.
	total := 0.0
	for _, each := range candidates {
		each.credit += each.Share
		total += each.Share
	}
	chosen := slices.MaxFunc(candidates, func(a, b *target) int { return cmp.Compare(a.credit, b.credit) })
	chosen.credit -= total
	return chosen.Instance, nil
}

func (s *instanceList) eject(instance Instance) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.ejectedUntil[instance.ID] = time.Now().Add(ejectionTime)
}

// avoid returns the targets that do not match, or all if every one does.
func avoid(targets []*target, matches func(*target) bool) []*target {
	if kept := slices.DeleteFunc(slices.Clone(targets), matches); len(kept) > 0 {
		return kept
	}
	return targets
}
