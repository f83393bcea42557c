package quorate

import (
	"context"
	"sync"
	"time"
)

const (
	// How long a cache waits for the cluster, and how much of that one member may use up.
	cacheAfter, cachePatience = 3 * time.Second, time.Second
	// The same for a first list that is stale.
	staleAfter, stalePatience = time.Second, 500 * time.Millisecond
)

// An outage records that the cluster is not serving this client, so that a program waits only once for all of its caches.
type outage struct {
	mu      sync.Mutex
	isOn    bool
	started chan struct{} // Closed while isOn.
}

func (o *outage) set(isOn bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if isOn == o.isOn {
		return
	}
	if o.isOn = isOn; isOn {
		close(o.started)
	} else {
		o.started = make(chan struct{})
	}
}

// await waits for the event, for an outage or until ctx ends. It returns false if cacheAfter passes first.
func (o *outage) await(ctx context.Context, event <-chan struct{}) bool {
	o.mu.Lock()
	started := o.started
	o.mu.Unlock()
	select {
	case <-time.After(cacheAfter):
		return false
	case <-event:
	case <-started:
	case <-ctx.Done():
	}
	return true
}
