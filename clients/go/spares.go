package quorate

import (
	"context"
	"io"
	"net"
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
	slow map[int64]*spare
}

type spare struct{ cancel context.CancelFunc }

type spareKey struct{}

// dialerFor returns a dialer whose timeout suits the request. It includes the name lookup.
func dialerFor(ctx context.Context) *net.Dialer {
	if ctx.Value(spareKey{}) != nil {
		return &net.Dialer{Timeout: spareTimeout}
	}
	return &net.Dialer{Timeout: requestTimeout}
}

func (s *spares) noteTimeout(member int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.slow == nil {
		s.slow = map[int64]*spare{}
	}
	if _, isSlow := s.slow[member]; !isSlow {
		s.slow[member] = nil
	}
}

// start opens a connection beside a request, if its member is slow and has none waiting.
func (s *spares) start(via http.RoundTripper, member int64, beside *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if waiting, isSlow := s.slow[member]; !isSlow || waiting != nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithValue(context.Background(), spareKey{}, true), spareTimeout)
	started, target := &spare{cancel}, *beside.URL
	s.slow[member] = started
	target.Path, target.RawQuery = "/api/v1/", ""
	req := &http.Request{Method: http.MethodGet, URL: &target, Header: beside.Header.Clone()}
	go func() {
		defer cancel()
		// Any response shows that the member has accepted the connection.
		if res, err := via.RoundTrip(req.WithContext(ctx)); err == nil {
			_, _ = io.CopyN(io.Discard, res.Body, maxResponseBytes)
			res.Body.Close()
		}
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.slow[member] == started {
			delete(s.slow, member)
		}
	}()
}

func (s *spares) forget(member int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if waiting := s.slow[member]; waiting != nil {
		waiting.cancel()
	}
	delete(s.slow, member)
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
