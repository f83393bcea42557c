package quorate

import (
	"context"
	"io"
	"net/http"
	"sync"
	"time"
)

// spareTimeout is how long a spare connection waits for a member that is slow to accept it.
const spareTimeout = 30 * time.Second

// spares opens connections that wait in the background until a slow member serves them, and then join the idle ones. A
// request gives up early, so that it can fail over. Alone, it would never reach the front of a long backlog.
type spares struct {
	mu sync.Mutex
	// The members that have timed out. The value is nil unless a connection is waiting.
	slow map[member]*spare
}

type spare struct{ cancel context.CancelFunc }

type spareKey struct{}

// dialTimeout returns the time that a new connection for this request may take.
func dialTimeout(ctx context.Context) time.Duration {
	if ctx.Value(spareKey{}) != nil {
		return spareTimeout
	}
	return requestTimeout
}

func (s *spares) noteTimeout(to member) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.slow == nil {
		s.slow = map[member]*spare{}
	}
	if _, isSlow := s.slow[to]; !isSlow {
		s.slow[to] = nil
	}
}

// start opens a connection beside a request, if its member is slow and has none waiting.
func (s *spares) start(via http.RoundTripper, to member, beside *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if waiting, isSlow := s.slow[to]; !isSlow || waiting != nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithValue(context.WithoutCancel(beside.Context()), spareKey{}, true), spareTimeout)
	started, target := &spare{cancel}, *beside.URL
	s.slow[to] = started
	target.Path, target.RawQuery = "/api/v1/", ""
	req := &http.Request{Method: http.MethodGet, URL: &target, Host: beside.Host, Header: beside.Header.Clone()}
	go func() {
		defer cancel()
		// Any response shows that the member has accepted the connection.
		if res, err := via.RoundTrip(req.WithContext(ctx)); err == nil {
			_, _ = io.CopyN(io.Discard, res.Body, maxResponseBytes)
			res.Body.Close()
		}
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.slow[to] == started {
			delete(s.slow, to)
		}
	}()
}

func (s *spares) forget(to member) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if waiting := s.slow[to]; waiting != nil {
		waiting.cancel()
	}
	delete(s.slow, to)
}

func (s *spares) clear() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, waiting := range s.slow {
		if waiting != nil {
			waiting.cancel()
		}
	}
	s.slow = nil
}
