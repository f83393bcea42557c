package quorate

import (
	"sync"
	"time"
)

// A slow request whose caller left adds slowScore, and any other takes away 1, so the score rises if over about a tenth
// of the requests are abandoned while slow.
const slowScore, timeoutScore, maxScore = 10, 100, 200

// shortTimeouts recognizes callers that time out before the disconnect threshold. One such request looks like a closed
// tab, but a healthy server rarely has many: only a twentieth of its requests outlast its 95th percentile.
type shortTimeouts struct {
	mu        sync.Mutex
	latest    [100]time.Duration
	successes int
	score     int
}

func (t *shortTimeouts) learn(took time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.latest[t.successes%len(t.latest)] = took
	t.successes++
	t.score = max(t.score-1, 0)
}

// noteDisconnect records an early disconnect, and reports whether it counts as a timeout.
func (t *shortTimeouts) noteDisconnect(waited time.Duration) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.isSlow(waited) {
		t.score = max(t.score-1, 0)
		return false
	}
	t.score = min(t.score+slowScore, maxScore)
	return t.score >= timeoutScore
}

// isSlow reports whether a duration is a quarter above the 95th percentile. The caller holds mu.
func (t *shortTimeouts) isSlow(waited time.Duration) bool {
	samples, similar := min(t.successes, len(t.latest)), 0
	for _, took := range t.latest[:samples] {
		if took+took/4 >= waited {
			similar++
		}
	}
	return samples >= minSamples && 20*similar <= samples
}
