package quorate

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

const firstValueWait = 30 * time.Second

// Document is a configuration document.
type Document[T any] struct {
	process   *process
	log       *slog.Logger
	cacheFile string
	cache     *cache // Nil without a valid cache file.
	cached    *T     // The value in that file.
	parse     func([]byte) (T, error)
	value     atomic.Pointer[T]
	body      []byte // The content of value.
	hasFailed bool   // True if a listener failed with value, which is then tried again if it is sent again.
	stable    update // The last valid stable version, from the cluster or, without a tag, from the cache file.
	// These end after the first update, and once waiting longer cannot bring a first value.
	settled, final   context.Context
	settle, setFinal context.CancelFunc

	mu        sync.Mutex
	state     report
	version   int64 // That of value, or 0 for the cache file.
	err       error // Why the last update is not in use.
	next      *update
	applied   chan struct{}
	listeners []*func(T) error
}

// Watch follows the document "namespace/key" until the client is closed, and takes part in its canary releases. parse
// converts each version, or returns an error to reject it. cacheFile, unless empty, keeps the last valid stable version
// for a start without the cluster, and cacheFile+".origin" names that cluster.
// Watch waits for a valid value for up to 30 s, or until ctx ends.
func Watch[T any](
	ctx context.Context, c *Client, name string, parse func([]byte) (T, error), cacheFile string,
) (*Document[T], error) {
	p := c.process
	d := &Document[T]{process: p, log: c.log.With("document", name), parse: parse, cacheFile: cacheFile}
	d.state.Name = name
	d.final, d.setFinal = context.WithCancel(context.Background())
	d.settled, d.settle = context.WithCancel(d.final)
	err := d.loadCache()
	if err != nil && !os.IsNotExist(err) {
		d.log.Warn("quorate: cannot use the cache file", "file", cacheFile, "error", err)
	}
	if err = checkName(name); err == nil {
		err = p.add(&p.documents, maxDocuments, d)
	}
	if err != nil {
		return nil, fmt.Errorf("quorate: cannot load %s: %w", name, err)
	}
	deadline := time.Now().Add(firstValueWait)
	if d.cache != nil {
		d.awaitCluster(ctx)
	}
	// Keep waiting after an invalid version, because the rejection rolls a bad canary back.
	if d.value.Load() == nil {
		await(ctx, d.final.Done(), time.Until(deadline))
	}
	if d.value.Load() == nil {
		d.Close()
		return nil, fmt.Errorf("quorate: cannot load %s: %w", name, withContext(ctx, d.failure()))
	}
	return d, nil
}

// awaitCluster uses the cached value if the cluster provides none.
func (d *Document[T]) awaitCluster(ctx context.Context) {
	defer d.settle()
	if outage := &d.process.outage; !outage.await(ctx, d.settled.Done()) && d.report().Tag == "" {
		outage.set(true)
	}
	if d.value.Load() == nil && d.cache.check() && d.value.CompareAndSwap(nil, d.cached) {
		d.cache.logUse(d.failure())
	}
}

// failure says why the cluster has provided no valid version.
func (d *Document[T]) failure() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	return cmp.Or(d.err, d.process.failure())
}

// Value returns the last valid version.
func (d *Document[T]) Value() T { return *d.value.Load() }

// OnChange calls the listener with each new value, in another goroutine and one call at a time. If it returns an error
// or panics, the version is reported as rejected, which rolls a canary release back.
func (d *Document[T]) OnChange(listener func(T) error) (remove func()) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.listeners = append(slices.Clip(d.listeners), &listener)
	return func() {
		d.mu.Lock()
		defer d.mu.Unlock()
		d.listeners = slices.DeleteFunc(slices.Clone(d.listeners), func(each *func(T) error) bool { return each == &listener })
	}
}

// Close stops following the document. Value keeps its last version.
func (d *Document[T]) Close() {
	p := d.process
	p.change(func() {
		p.documents = slices.DeleteFunc(slices.Clone(p.documents), func(each subscription) bool { return each == d })
	})
}

func (d *Document[T]) report() report {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.state
}

func (d *Document[T]) onPolled(pollResult) {}

func (d *Document[T]) checkCache() {
	if d.cache != nil && d.report().Tag == "" {
		d.cache.check()
	}
}

func (d *Document[T]) patience() time.Duration {
	if d.settled.Err() != nil {
		return 0
	} else if d.cache != nil {
		return cachePatience
	}
	return requestTimeout
}

func (d *Document[T]) flush(ctx context.Context) {
	d.mu.Lock()
	applied := d.applied
	d.mu.Unlock()
	if applied != nil && d.cacheFile != "" {
		await(ctx, applied, flushWait)
	}
}

func (d *Document[T]) giveUpWaiting() { d.setFinal() }

func (d *Document[T]) receive(u update) <-chan struct{} {
	d.mu.Lock()
	defer d.mu.Unlock()
	if u.Tag == d.state.Tag {
		return nil
	}
	if !d.state.Pending {
		// The program's code gets its own goroutine, so that it cannot hold up the poll.
		d.applied = make(chan struct{})
		go d.applyAll(d.applied)
	}
	d.state, d.next = report{Name: d.state.Name, Tag: u.Tag, Pending: true}, &u
	return d.applied
}

func (d *Document[T]) applyAll(applied chan struct{}) {
	defer close(applied)
	defer d.process.change(func() {})
	for {
		d.mu.Lock()
		u := d.next
		if d.next = nil; u == nil {
			if d.state.Pending = false; d.err != nil {
				d.state.Rejected, d.state.Using = fmt.Sprintf("%.256s", cmp.Or(d.err.Error(), "invalid")), d.version
			}
			d.mu.Unlock()
			return
		}
		d.mu.Unlock()
		err := d.apply(*u)
		d.mu.Lock()
		d.err = err
		d.mu.Unlock()
		if d.settle(); err == nil || (u.Error != nil && u.Error.Status != http.StatusNotFound) {
			d.setFinal()
		}
	}
}

func (d *Document[T]) apply(u update) error {
	err := u.err()
	if statusOf(err) == http.StatusNotFound {
		err = errors.New("the document does not exist")
	} else if err != nil {
		return err
	} else {
		d.keepIfLost(u)
		if err = d.use(u); err == nil && u.Release == 0 {
			d.stable = u
		}
	}
	if err != nil {
		d.log.Warn(fmt.Sprint("quorate: rejected version ", u.Version), "error", err)
	} else if err := d.saveCache(u); err != nil {
		d.log.Warn("quorate: cannot write the cache file", "error", err)
	}
	return err
}

func (d *Document[T]) use(u update) (err error) {
	defer func() {
		if cause := recover(); cause != nil {
			err = panicError{cause}
		}
		if err != nil && u.Secret {
			err = withheldError{err}
		}
	}()
	if d.cached != nil && bytes.Equal(u.Value, d.body) {
		d.value.CompareAndSwap(nil, d.cached)
	}
	isNew := d.value.Load() == nil || d.hasFailed || !bytes.Equal(u.Value, d.body)
	if isNew {
		value, err := d.parse(bytes.Clone(u.Value))
		if err != nil {
			return err
		}
		d.body, d.hasFailed = u.Value, true
		d.value.Store(&value)
	}
	d.mu.Lock()
	listeners := d.listeners
	d.version = u.Version
	d.mu.Unlock()
	for _, listener := range listeners {
		if isNew && err == nil {
			err = (*listener)(d.Value())
		}
	}
	d.hasFailed = err != nil
	return err
}
