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
	outageTime                  = 12 * time.Second // A longer time without a response than any poll takes.
	healingTime                 = 15 * time.Second // Leases that have expired in a partition return within this time after it.
)

type target struct {
	Instance
	Share, credit float64
	Standby       bool
}

// Service holds the instances of a service that get traffic. The last list survives an outage of the cluster.
type Service struct {
	client  *Client
	name    string
	settled context.Context // Ends with the first current list, or once none can be expected.
	settle  context.CancelFunc

	mu           sync.Mutex
	tag          string
	err          error
	targets      []*target // Nil until the first list.
	cache        *cache    // Set while the list is from the cache file, and no member has confirmed it.
	isSearching  bool      // True once a stale response has made the first pick wait for the other members.
	ejectedUntil map[string]time.Time
	asOf         time.Time // When the list was last known to be current.
	// The last list that had instances. It replaces an empty one that arrives just after an outage.
	vanished                    []*target
	vanishedUntil, healingUntil time.Time
	isCutOff, isUnsaved         bool
}

// Service returns the service "namespace/name". It is watched from the first call until the client is closed.
func (c *Client) Service(name string) *Service {
	c.mu.Lock()
	defer c.mu.Unlock()
	if s := c.services[name]; s != nil {
		return s
	}
	s := &Service{client: c, name: name, ejectedUntil: map[string]time.Time{}}
	s.settled, s.settle = context.WithCancel(context.Background())
	isCached, err := false, checkName(name)
	if err == nil {
		isCached = s.loadCache()
		err = c.process.add(&c.process.services, maxServices, s)
	}
	if err != nil {
		s.err, s.targets = err, nil
		s.settle()
		return s
	}
	if c.services[name] = s; isCached {
		go s.awaitCluster()
	}
	return s
}

func (s *Service) report() report {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.targets == nil {
		return report{Name: s.name, Tag: s.tag}
	}
	return report{Name: s.name, Tag: s.tag, AgeMs: max(1, time.Since(s.asOf).Milliseconds())}
}

func (s *Service) giveUpWaiting() {
	s.stopWaiting()
	s.settle()
}

func (s *Service) patience() time.Duration {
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
func (s *Service) flush(context.Context) {}

// stopWaiting lets picks use the list, if there is one, even if it is stale or cached.
func (s *Service) stopWaiting() {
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

func (s *Service) receive(u update) <-chan struct{} {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.tag, s.err = u.Tag, u.err(); s.err == nil {
		if s.noteRecovery(); len(s.targets) > 0 {
			s.vanished, s.vanishedUntil = s.targets, s.healingUntil
		}
		s.use(u.Instances)
		s.cache, s.isUnsaved = nil, true
	} else if s.settled.Err() == nil {
		// The cache does not stand in for a service that the cluster withholds.
		s.cache, s.targets = nil, nil
	}
	return nil
}

func (s *Service) use(targets []*target) {
	for _, each := range targets {
		// A random credit keeps consumers from all starting with the same instance.
		each.Service, each.credit = s.name, rand.Float64()*each.Share
	}
	s.targets = targets
}

func (s *Service) onPolled(result pollResult) {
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

func (s *Service) notePoll(result pollResult) {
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
	s.isCutOff = result.err != nil || result.stale > 0
}

func (s *Service) noteRecovery() {
	if s.isCutOff || (s.settled.Err() != nil && time.Since(s.asOf) > outageTime) {
		s.healingUntil = time.Now().Add(healingTime)
	}
}

// Pick returns the instance for one request, or ErrNoInstance. It waits up to 10 s for the first list.
func (s *Service) Pick(ctx context.Context) (Instance, error) {
	if s.settled.Err() == nil {
		await(ctx, s.settled.Done(), firstListWait)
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

// Eject reports that an instance did not respond. It is not picked for 10 s, unless all others are ejected too.
func (s *Service) Eject(instance Instance) {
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
