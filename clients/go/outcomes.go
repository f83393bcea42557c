package quorate

import (
	"cmp"
	"math/bits"
	"net/http"
	"sync"
	"time"
)

// Every request has one outcome.
type outcome int

const (
	succeeded outcome = iota
	refused
	failed
	hung
)

const (
	buckets = 14
	// untimed stands for a duration that says nothing about the service, such as that of a long poll.
	untimed time.Duration = -1
	// The limit until enough requests have succeeded. It is just over the common long poll of 30 s.
	initialHangLimit       = 35 * time.Second
	minHangLimit           = 5 * time.Second
	minSamples, maxSamples = 20, 1000
	// The maximum is just under the common timeout of one second.
	minDisconnect, maxDisconnect = 100 * time.Millisecond, 900 * time.Millisecond
)

func outcomeOf(status int) outcome {
	switch {
	case status >= http.StatusInternalServerError:
		return failed
	case status >= http.StatusBadRequest:
		return refused
	}
	return succeeded
}

// bucketOf returns an index into a histogram whose buckets end at 4 ms, 8 ms and so on.
func bucketOf(took time.Duration) int {
	return min(bits.Len64(uint64(took.Milliseconds()/4)), buckets-1)
}

// counts are the requests that no poll has carried yet.
type counts struct {
	Calls    int64     `json:"calls,omitempty"`
	Errors   int64     `json:"errors,omitempty"`
	Outcomes *outcomes `json:"outcomes,omitempty"`
}

type outcomes struct {
	Calls     int64   `json:"calls"`
	Refused   int64   `json:"refused"`
	Hung      int64   `json:"hung"`
	Durations []int64 `json:"durations"`
}

// add reports whether there was room. Without polls, nothing takes the counts away.
func (c *counts) add(calls, errors int64) bool {
	if calls >= 1<<31-c.Calls {
		return false
	}
	c.Calls, c.Errors = c.Calls+calls, c.Errors+errors
	return true
}

func (c *counts) addRequest(result outcome, took time.Duration) {
	if !c.add(1, 0) {
		return
	}
	if c.Outcomes == nil {
		c.Outcomes = &outcomes{Durations: make([]int64, 0, buckets)}
	}
	o := c.Outcomes
	o.Calls++
	switch {
	case result == refused:
		o.Refused++
	case result == failed:
		c.Errors++
	case result == hung:
		c.Errors++
		o.Hung++
	case took != untimed:
		bucket := bucketOf(took)
		o.Durations = o.Durations[:max(len(o.Durations), bucket+1)]
		o.Durations[bucket]++
	}
}

// A hangLimit learns from a server's recent requests how long one may wait for its response before it counts as hung.
type hangLimit struct {
	short      shortTimeouts
	mu         sync.Mutex
	recent     [buckets]int
	learned    time.Duration
	disconnect time.Duration
}

func (l *hangLimit) get() time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	return cmp.Or(l.learned, initialHangLimit)
}

// disconnectThreshold returns the time after which a caller that leaves has timed out.
func (l *hangLimit) disconnectThreshold() time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	return cmp.Or(l.disconnect, maxDisconnect)
}

// noteDisconnect records that a caller left without a response, and reports whether that counts as a timeout.
func (l *hangLimit) noteDisconnect(waited time.Duration) bool {
	return waited >= l.disconnectThreshold() || l.short.noteDisconnect(waited)
}

// percentile returns the upper bound of the percentile's bucket. The caller holds mu.
func (l *hangLimit) percentile(percent, total int) time.Duration {
	bucket := 0
	for seen := l.recent[0]; 100*seen < percent*total; seen += l.recent[bucket] {
		bucket++
	}
	return 4 * time.Millisecond << bucket
}

// learn also takes a request that succeeds after it was counted as hung, or slow routes would stay hung.
func (l *hangLimit) learn(took time.Duration) {
	l.short.learn(took)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.recent[bucketOf(took)]++
	total := 0
	for _, count := range l.recent {
		total += count
	}
	if total < minSamples {
		return
	}
	l.learned = max(minHangLimit, 4*l.percentile(99, total))
	// The 99th percentile would let a few slow requests hide short timeouts.
	l.disconnect = min(max(minDisconnect, 2*l.percentile(95, total)), maxDisconnect)
	if total >= maxSamples {
		for at := range l.recent {
			l.recent[at] /= 2
		}
	}
}
