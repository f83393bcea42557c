package quorate

import (
	"fmt"
	"os"
	"slices"
	"strconv"
	"sync"
	"time"
)

// idleTime is how long a service must be empty and unused before it is dropped.
const idleTime = 10 * time.Minute

var errNoRoom = fmt.Errorf("a client follows at most %d services that have instances", maxServices)

type usage struct {
	list         *instanceList
	hasInstances bool
	idle         time.Duration // How long the service has been both empty and unused. An outage restarts the count.
	isExpendable bool          // True if it may give its place in the poll to another.
}

// A serviceTable decides which services the poll carries.
type serviceTable struct {
	client    *Client
	idleTime  time.Duration
	directory *cacheDirectory // Nil without a cache directory.

	mu      sync.Mutex
	lists   map[string]*instanceList
	waiting []*instanceList // The lists for which the poll has no room yet, oldest first.
}

func newServiceTable(c *Client) *serviceTable {
	t := &serviceTable{client: c, idleTime: idleTime, lists: map[string]*instanceList{}}
	// Tests shorten the time with a variable.
	if ms, err := strconv.ParseInt(os.Getenv("QUORATE_TEST_IDLE_MS"), 10, 32); err == nil && ms > 0 {
		t.idleTime = time.Duration(ms) * time.Millisecond
	}
	if c.cacheDir != "" {
		t.directory = &cacheDirectory{path: c.cacheDir, process: c.process, table: t, rejected: map[string]bool{}}
	}
	return t
}

// use returns the state of a service, and starts to follow it if necessary.
func (t *serviceTable) use(name string) (*instanceList, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if list := t.lists[name]; list != nil {
		list.usedAt = time.Now()
		return list, nil
	} else if err := checkName(name); err != nil {
		return nil, err
	} else if t.client.process.isLeaving() {
		return nil, ErrClosed
	}
	list := newInstanceList(t.client, name)
	t.lists[name], t.waiting, list.usedAt = list, append(t.waiting, list), time.Now()
	return list, t.admit()
}

// find returns nil if the service is not followed.
func (t *serviceTable) find(name string) *instanceList {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.lists[name]
}

func (t *serviceTable) tidy(isCurrent bool) bool {
	t.mu.Lock()
	if isCurrent {
		t.drop(t.matching(func(u usage) bool { return u.idle >= t.idleTime }))
	}
	// It fails only if the client is closing.
	_ = t.admit()
	t.mu.Unlock()
	return t.directory != nil && t.directory.sweep(isCurrent)
}

// admit adds waiting lists to the poll. If it is full, they replace the empty ones that were used least recently.
func (t *serviceTable) admit() error {
	room := maxServices - (len(t.lists) - len(t.waiting))
	if len(t.waiting) > room {
		expendable := t.matching(func(u usage) bool { return u.isExpendable && u.list.isPolled() })
		slices.SortFunc(expendable, evictionOrder)
		evicted := expendable[:min(len(expendable), len(t.waiting)-room)]
		t.drop(evicted)
		room += len(evicted)
	}
	// A pick is most likely to be waiting for the newest.
	for p := t.client.process; room > 0 && len(t.waiting) > 0; room-- {
		last := len(t.waiting) - 1
		if err := p.add(&p.services, maxServices, t.waiting[last]); err != nil {
			return err
		}
		t.waiting[last].onAdded()
		t.waiting = slices.Delete(t.waiting, last, last+1)
	}
	return nil
}

func evictionOrder(a, b usage) int {
	if a.hasInstances == b.hasInstances {
		return a.list.usedAt.Compare(b.list.usedAt)
	} else if a.hasInstances {
		return 1
	}
	return -1
}

func (t *serviceTable) matching(matches func(usage) bool) (found []usage) {
	for _, each := range t.lists {
		if u := each.usage(); matches(u) {
			found = append(found, u)
		}
	}
	return found
}

func (t *serviceTable) drop(dropped []usage) {
	if len(dropped) == 0 {
		return
	}
	removed := map[subscription]bool{}
	for _, each := range dropped {
		removed[each.list] = true
		delete(t.lists, each.list.name)
	}
	t.waiting = slices.DeleteFunc(t.waiting, func(each *instanceList) bool { return removed[each] })
	t.client.process.removeServices(removed)
}
