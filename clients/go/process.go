package quorate

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net/http"
	"os"
	"slices"
	"sync"
	"time"
)

const (
	// Short enough to leave an unresponsive member before a drain or canary analysis stops waiting for it.
	pollWait  = 10 * time.Second
	pollPause = 50 * time.Millisecond // Limits the request rate if a server never holds a poll.
	// How long the next poll waits for documents to be applied, so that it can confirm them.
	applyWait                 = 500 * time.Millisecond
	flushWait                 = time.Second // How long closing waits for listeners, after which the cache files are written.
	maxDocuments, maxServices = 256, 1000
)

// An exit says why the process ends: "orderly", "crash" or "unknown".
type exit struct {
	Cause  string `json:"cause"`
	Reason string `json:"reason,omitempty"`
}

// A report says which update of a document or service the process has, and what became of it.
type report struct {
	Name     string `json:"name"`
	Tag      string `json:"tag,omitempty"`
	Pending  bool   `json:"pending,omitempty"`
	Rejected string `json:"rejected,omitempty"`
	Using    int64  `json:"using,omitempty"`
	AgeMs    int64  `json:"ageMs,omitempty"` // The time since a service's list was known to be current.
}

type poll struct {
	counts
	Consumer   string   `json:"consumer"`
	Zone       string   `json:"zone,omitempty"`
	Documents  []report `json:"documents,omitempty"`
	Services   []report `json:"services,omitempty"`
	Exit       *exit    `json:"exit,omitempty"`
	Leaving    bool     `json:"leaving,omitempty"`
	WaitMs     int64    `json:"waitMs"`
	AllowStale bool     `json:"allowStale,omitempty"`
}

type update struct {
	Name, Tag string
	Version   int64
	Revision  int64
	Release   int64 // Not 0 if the version has not been promoted.
	Secret    bool
	Value     []byte
	Instances []*target
	Error     *failure
}

type failure struct {
	Status          int
	Reason, Message string
}

type updates struct {
	Documents, Services []update
	StaleMs             int64 // The age of the member's state, or 0 if it has a quorum.
}

type pollResult struct {
	err      error
	stale    time.Duration // The age of the member's state, or 0 if it has a quorum.
	isOutage bool          // True if every member has failed or was stale.
}

type subscription interface {
	report() report
	// receive returns a channel that is closed once the update is applied, or nil if it is already.
	receive(update) <-chan struct{}
	// checkCache is called after each poll and before its updates, and onPolled after them.
	checkCache()
	onPolled(pollResult)
	// patience is how long one member may take while the program waits for the first update. Afterward it is 0.
	patience() time.Duration
	// flush waits until the last update is in the cache file.
	flush(context.Context)
	// giveUpWaiting is called if the cluster has rejected the poll, or the client was closed.
	giveUpWaiting()
}

// A process is one long poll, which carries all subscriptions and reports of this program.
type process struct {
	transport *transport
	log       *slog.Logger
	path      string
	retries   retries
	outage    outage
	ctx       context.Context
	stop      context.CancelFunc
	dirty     chan struct{} // Holds a token while there is something that no poll has carried yet.
	left      chan struct{} // Closed after the last poll.
	wakes     sync.WaitGroup
	// tidy is called between polls, and returns true if it has more to do.
	tidy func(isCurrent bool) bool
	// Only the goroutine that polls uses these.
	isTidying      bool
	polledServices int // The value of addedServices at the last successful poll.
	// How many members have failed or were stale since the last current response, and addedServices then.
	tried, triedServices int

	mu                  sync.Mutex
	next                poll
	documents, services []subscription
	addedServices       int // Unlike the length of services, it also grows if one service replaces another.
	isStarted           bool
	// While a member holds a poll, this cancels it. After a wake request, isWoken is true until the next poll.
	interrupt context.CancelFunc
	isWoken   bool
}

func newProcess(t *transport, me Instance, log *slog.Logger) *process {
	p := &process{transport: t, log: log, dirty: make(chan struct{}, 1), left: make(chan struct{})}
	p.path, p.retries.log = fmt.Sprintf("processes/%d-%x", os.Getpid(), rand.Uint64()), log
	p.outage.started = make(chan struct{})
	p.next = poll{Consumer: me.consumer(), Zone: me.Zone}
	p.ctx, p.stop = context.WithCancel(context.Background())
	t.control.onFailover = func(failed member) {
		p.mu.Lock()
		defer p.mu.Unlock()
		if p.interrupt != nil && t.polls.member.Load() == failed {
			p.interrupt()
		}
	}
	return p
}

// add appends to p.documents or p.services.
func (p *process) add(list *[]subscription, limit int, s subscription) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.next.Leaving {
		return ErrClosed
	} else if len(*list) >= limit {
		return fmt.Errorf("a client follows at most %d documents and %d services", maxDocuments, maxServices)
	}
	if list == &p.services {
		p.addedServices++
	}
	if *list = append(slices.Clip(*list), s); !p.isStarted {
		p.isStarted = true
		go p.run()
	}
	p.reportSoon()
	return nil
}

func (p *process) isLeaving() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.next.Leaving
}

func (p *process) removeServices(removed map[subscription]bool) {
	p.change(func() {
		p.services = slices.DeleteFunc(slices.Clone(p.services), func(each subscription) bool { return removed[each] })
	})
}

// change runs edit with the lock held, and makes a poll carry the result.
func (p *process) change(edit func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	edit()
	p.reportSoon()
}

func (p *process) count(calls, errors int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.next.add(int64(calls), int64(errors))
}

func (p *process) countRequest(result outcome, took time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.next.addRequest(result, took)
}

// announce reports that the process is ending. It goes on polling, and its silence later is no crash.
func (p *process) announce(e exit) {
	p.change(func() {
		if p.next.Exit == nil || e.Cause == "crash" {
			p.next.Exit = &e
		}
	})
}

// close sends the last poll if that is possible before ctx ends, and ends all goroutines and connections.
func (p *process) close(ctx context.Context) (err error) {
	var all []subscription
	var isStarted bool
	p.change(func() { p.next.Leaving, isStarted, all = true, p.isStarted, slices.Concat(p.documents, p.services) })
	if isStarted {
		select {
		case <-p.left:
		case <-ctx.Done():
			err = fmt.Errorf("quorate: cannot report the exit: %w", ErrUnreachable)
		}
	}
	if p.stop(); isStarted {
		<-p.left
	}
	p.wakes.Wait()
	p.transport.close()
	for _, each := range all {
		each.giveUpWaiting()
	}
	return err
}

// flush waits for the cache files.
func (p *process) flush(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, flushWait)
	defer cancel()
	for _, each := range p.subscriptions() {
		each.flush(ctx)
	}
}

func (p *process) subscriptions() []subscription {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Concat(p.documents, p.services)
}

// failure says why the cluster has not served a poll.
func (p *process) failure() error { return cmp.Or(p.retries.err(), errTimedOut) }

// patience returns the shortest patience of any subscription, and whether the program waits for one at all.
func (p *process) patience() (shortest time.Duration, isAwaited bool) {
	shortest = requestTimeout
	for _, each := range p.subscriptions() {
		if patience := each.patience(); patience > 0 {
			shortest, isAwaited = min(shortest, patience), true
		}
	}
	return shortest, isAwaited
}

// timeout keeps one dead host from using up the time in which another member could improve on a stale or cached value.
func (p *process) timeout() time.Duration {
	if patience, _ := p.patience(); p.tried < p.transport.size()-1 {
		return patience
	}
	return requestTimeout
}

// reportSoon needs the lock. Canceling a held poll would do too, but costs a TLS handshake.
func (p *process) reportSoon() {
	select {
	case p.dirty <- struct{}{}:
	default:
	}
	if p.interrupt == nil || p.isWoken {
		return
	}
	p.isWoken = true
	p.wakes.Add(1)
	go func(interrupt context.CancelFunc) {
		defer p.wakes.Done()
		var woken struct{ Known bool }
		read := into(&woken, func(*struct{ Known bool }) bool { return true })
		req := request{method: http.MethodPost, path: p.path + "/wake", body: object{}, read: read}
		if p.transport.do(p.ctx, p.transport.control, req) != nil || !woken.Known {
			interrupt()
		}
	}(p.interrupt)
}

func (p *process) run() {
	defer close(p.left)
	for p.ctx.Err() == nil {
		ctx, interrupt := context.WithCancel(p.ctx)
		next, documents, services, added := p.prepare(interrupt)
		if added > p.triedServices {
			p.tried, p.triedServices = 0, added
		}
		// A pick may be waiting for a service that this poll lacks, and cannot outlast the timeouts of all members.
		p.transport.polls.onFailover = func(member) {
			p.tried++
			p.mu.Lock()
			defer p.mu.Unlock()
			if p.addedServices > added {
				interrupt()
			}
		}
		received, err := p.send(ctx, next)
		isInterrupted := err != nil && ctx.Err() != nil
		p.mu.Lock()
		p.interrupt = nil
		p.mu.Unlock()
		interrupt()
		if next.Leaving && (err == nil || statusOf(err) != 0) {
			return
		} else if isInterrupted {
			continue
		}
		await(p.ctx, p.dirty, p.onPolled(documents, services, received, err))
	}
}

func (p *process) send(ctx context.Context, next poll) (received updates, err error) {
	req := request{method: http.MethodPost, path: p.path + "/poll", body: next, read: into(&received, isValid)}
	req.wait, req.timeout = time.Duration(next.WaitMs)*time.Millisecond, p.timeout
	next.WaitMs = 0
	req.unheld = next
	err = p.transport.do(ctx, p.transport.polls, req)
	return received, err
}

// onPolled delivers the result of a poll, and returns the pause before the next.
func (p *process) onPolled(documents, services []subscription, received updates, err error) time.Duration {
	result, problem := pollResult{err: err, stale: time.Duration(received.StaleMs) * time.Millisecond}, err
	if result.stale > 0 {
		// Another member may be fresher, and this one serves no documents.
		stale := p.transport.polls.member.Load().(member)
		p.transport.skip(stale)
		p.transport.polls.stale[stale] = true
		p.tried, problem = p.tried+1, errStale
	} else if err == nil {
		p.tried, p.polledServices = 0, p.triedServices
		clear(p.transport.polls.stale)
	}
	pause := p.retries.note(problem, pollPause)
	if result.isOutage = p.tried >= p.transport.size(); result.isOutage || problem == nil {
		p.outage.set(result.isOutage)
	}
	for _, each := range slices.Concat(documents, services) {
		if each.checkCache(); statusOf(err) != 0 {
			each.giveUpWaiting()
		}
	}
	p.deliver(services, received.Services)
	for _, each := range services {
		each.onPolled(result)
	}
	p.deliver(documents, received.Documents)
	p.isTidying = p.tidy(problem == nil)
	if _, isAwaited := p.patience(); isAwaited && result.stale > 0 && !result.isOutage {
		return 0
	}
	return pause
}

func (p *process) prepare(interrupt context.CancelFunc) (next poll, documents, services []subscription, added int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	select {
	case <-p.dirty:
	default:
	}
	next, p.next.counts, p.isWoken = p.next, counts{}, false
	next.Documents, next.Services = reportsOf(p.documents), reportsOf(p.services)
	isNew := slices.ContainsFunc(slices.Concat(next.Documents, next.Services), func(r report) bool { return r.Tag == "" })
	// A member without a quorum then says so at once. An exit must reach a member that has one.
	next.AllowStale = (len(p.services) > 0 || isNew) && next.Exit == nil
	// A request that is not held finds a responsive member sooner.
	isNew = isNew || p.addedServices > p.polledServices
	if !isNew && !p.isTidying && !next.Leaving && p.retries.err() == nil {
		next.WaitMs, p.interrupt = pollWait.Milliseconds(), interrupt
	}
	return next, p.documents, p.services, p.addedServices
}

func (p *process) deliver(subscriptions []subscription, received []update) {
	applying, cancel := context.WithTimeout(p.ctx, applyWait)
	defer cancel()
	for _, each := range received {
		if each.Error != nil && each.Error.Status != http.StatusNotFound {
			p.log.Warn("quorate: cannot follow "+each.Name, "error", each.err())
		}
		for _, s := range subscriptions {
			if s.report().Name != each.Name {
				continue
			}
			if applied := s.receive(each); applied != nil {
				await(applying, applied, applyWait)
			}
		}
	}
}

// reportsOf gives a document that is watched twice one report: the least advanced.
func reportsOf(subscriptions []subscription) []report {
	var reports []report
	indexes := map[string]int{}
	for _, each := range subscriptions {
		r := each.report()
		if at, isRepeated := indexes[r.Name]; !isRepeated {
			indexes[r.Name], reports = len(reports), append(reports, r)
		} else if reports[at].Tag != r.Tag {
			reports[at] = report{Name: r.Name}
		} else if r.Pending || r.Rejected != "" {
			reports[at] = r
		}
	}
	return reports
}

func (u update) err() error {
	if u.Error == nil {
		return nil
	}
	return &StatusError{Status: u.Error.Status, Reason: u.Error.Reason, Message: u.Error.Message}
}

func isValid(all *updates) bool {
	return all.StaleMs >= 0 && all.StaleMs < 1<<43 && areValid(all.Documents, hasVersion) && areValid(all.Services, hasInstances)
}

func areValid(list []update, hasContent func(update) bool) bool {
	return list != nil && !slices.ContainsFunc(list, func(u update) bool {
		// Members would reject every later poll that carries any other tag.
		return u.Tag == "" || len(u.Tag) > 64 || (u.Error == nil && !hasContent(u))
	})
}

func hasVersion(u update) bool { return u.Value != nil && u.Version > 0 && u.Version < 1<<53 }

func hasInstances(u update) bool {
	isInvalid := func(t *target) bool { return t == nil || t.Address == "" || t.Port <= 0 || t.Share < 0 }
	return u.Instances != nil && !slices.ContainsFunc(u.Instances, isInvalid)
}
