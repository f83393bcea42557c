package quorate

import (
	"encoding/json"
	"errors"
	"net/url"
	"os"
	"path/filepath"
	"time"
)

// A cachedList is the content of a service's file in Config.CacheDir.
type cachedList struct {
	label
	Tag       string    `json:"tag"`
	Instances []*target `json:"instances"`
}

func cacheFileName(service string) string { return url.QueryEscape(service) + ".json" }

func (s *instanceList) cacheFile() string {
	return filepath.Join(s.client.cacheDir, cacheFileName(s.name))
}

func (s *instanceList) loadCache() bool {
	if s.client.cacheDir == "" {
		return false
	}
	var list cachedList
	content, err := os.ReadFile(s.cacheFile())
	if err == nil {
		err = into(&list, func(l *cachedList) bool {
			return l.Name == s.name && l.AsOfMs > 0 && areValid([]update{{Tag: l.Tag, Instances: l.Instances}}, hasInstances)
		})(content)
	}
	if err == nil {
		s.use(list.Instances)
		s.tag, s.asOf = list.Tag, time.UnixMilli(min(list.AsOfMs, time.Now().UnixMilli()))
		log := s.client.log.With("service", s.name, "file", s.cacheFile())
		s.cache = &cache{label: list.label, name: s.name, transport: s.client.process.transport, log: log}
	} else if !os.IsNotExist(err) {
		s.client.log.Warn("quorate: cannot use the cache file", "file", s.cacheFile(), "error", err)
	}
	return err == nil
}

// awaitCluster lets picks use the cached list if no member responds.
func (s *instanceList) awaitCluster() {
	p := s.client.process
	if !p.outage.await(p.ctx, s.settled.Done()) {
		p.outage.set(true)
	}
	// A member without a quorum may have a fresher list.
	if p.failure() == errStale {
		await(p.ctx, s.settled.Done(), staleAfter)
	}
	s.stopWaiting()
}

// checkCache forgets a cached list that belongs elsewhere.
func (s *instanceList) checkCache() {
	s.mu.Lock()
	isForeign := s.cache != nil && !s.cache.check()
	if isForeign {
		s.cache, s.tag, s.targets, s.asOf, s.isSearching = nil, "", nil, time.Time{}, false
	}
	s.mu.Unlock()
	if isForeign {
		// Members leave out a list that the poll claims to have.
		s.client.process.change(func() {})
	}
}

func (s *instanceList) saveCache(list cachedList) {
	if s.client.cacheDir == "" {
		return
	}
	content, err := json.Marshal(list)
	if err = errors.Join(err, os.MkdirAll(s.client.cacheDir, 0o700)); err == nil {
		err = replaceFile(s.cacheFile(), content)
	}
	if err != nil {
		s.client.log.Warn("quorate: cannot write the cache file", "file", s.cacheFile(), "error", err)
	}
}
