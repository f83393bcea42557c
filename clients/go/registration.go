package quorate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"time"
)

const (
	heartbeat = 3 * time.Second // The cluster's default TTL is 10 s.
	// With the same request ID, a retry gets the same lease, but also the same error, such as that of a full quota. After
	// one TTL, that lease would have expired anyway.
	requestIDLifetime = 10 * time.Second
	// How long a drain waits for consumers to confirm it, in total and in one request.
	drainWait, drainRequestWait = 20 * time.Second, 2 * time.Second
	maxDrain                    = 10 * time.Minute
	// How long a shutdown retries while no member serves it. This covers an election, or two unresponsive members.
	failoverWait = 7 * time.Second
)

type registration struct {
	transport              *transport
	log                    *slog.Logger
	retries                retries
	instance               Instance
	endpoints              []string
	path, lease, requestID string
	requestIDUntil         time.Time
	// stop ends the heartbeats after the request in progress, and abort ends that request too.
	stop, abort context.CancelFunc
	stopped     chan struct{}
	giveUpAt    time.Time
}

// Register keeps Config.Instance registered until it is drained or the client is closed. It returns an error if the
// cluster rejects the instance. If no member responds, it retries in the background.
func (c *Client) Register() error { return c.RegisterContext(context.Background()) }

// RegisterContext is like Register. If ctx ends first, it returns that error and does not register.
func (c *Client) RegisterContext(ctx context.Context) error {
	r := &registration{transport: c.process.transport, log: c.log.With("registration", c.me.Service), instance: c.me}
	r.path, r.instance.ID = "services/"+c.me.Service+"/instances/"+c.me.ID, "" // The ID belongs in the path.
	r.retries.log, r.endpoints, r.stopped = r.log, c.endpoints, make(chan struct{})
	if err := cmp.Or(ctx.Err(), checkName(c.me.Service), c.process.ctx.Err()); err != nil {
		return fmt.Errorf("quorate: cannot register %s: %w", c.me.ID, err)
	}
	requests, abort := context.WithCancel(c.process.ctx)
	running, stop := context.WithCancel(requests)
	settled, settle := context.WithCancel(running)
	defer settle()
	if r.stop, r.abort = stop, abort; c.me.Port == 0 || !c.registration.CompareAndSwap(nil, r) {
		abort()
		return errors.New("quorate: Register needs an instance with a valid port, and succeeds only once")
	}
	if !isValidAddress(c.me.Address) {
		r.log.Warn("quorate: the address is not a host name or an IP address, so consumers may fail to connect; "+
			"register only the host, without a scheme, port or path", "address", c.me.Address)
	}
	go r.run(running, requests, settle)
	c.process.outage.await(ctx, settled.Done())
	if err := cmp.Or(ctx.Err(), r.retries.err()); statusOf(err) != 0 || ctx.Err() != nil {
		_ = c.Drain(ctx)
		return fmt.Errorf("quorate: cannot register %s: %w", c.me.ID, err)
	}
	return nil
}

func (r *registration) run(running, requests context.Context, settle context.CancelFunc) {
	defer close(r.stopped)
	for pause := time.Duration(0); sleep(running, pause); {
		err := r.step(running, requests)
		if running.Err() != nil {
			return
		}
		r.checkLoopback()
		pause = r.retries.note(err, heartbeat)
		settle()
	}
}

// checkLoopback runs after a request, which has resolved the name of an endpoint.
func (r *registration) checkLoopback() {
	t, address := r.transport, r.instance.Address
	if !t.hasCheckedLoopback.Swap(true) && isLoopback(address) && !slices.ContainsFunc(t.endpoints, (*endpoint).isLocal) {
		r.log.Warn("quorate: the address is on loopback but the cluster is not, so consumers on other hosts would "+
			"connect to themselves; register an address that they can reach, for example with QUORATE_ADDRESS", "address", address)
	}
}

func (r *registration) step(running, requests context.Context) error {
	if r.lease != "" {
		// After 412, another process has the ID. Registering again would make the two replace each other.
		if err := r.send(requests, r.write(http.MethodPost, "/renew", object{})); statusOf(err) != http.StatusNotFound || running.Err() != nil {
			return err
		}
		r.log.Warn("quorate: the registration was lost; registering again")
	}
	if ipOf(r.instance.Address).IsUnspecified() {
		address := routeAddress(running, r.endpoints)
		if address == "" {
			return fmt.Errorf("%w: this host has no route to %s, so its address is unknown; fix DNS or the network, or set "+
				"QUORATE_ADDRESS", ErrUnreachable, strings.Join(r.endpoints, ", "))
		}
		r.instance.Address = address
	}
	if r.lease = ""; time.Now().After(r.requestIDUntil) {
		r.requestID, r.requestIDUntil = fmt.Sprintf("go-%x", rand.Uint64()), time.Now().Add(requestIDLifetime)
	}
	body := struct {
		Instance
		RequestID string `json:"requestId"`
	}{r.instance, r.requestID}
	type grant struct{ Lease string }
	var granted grant
	read := into(&granted, func(g *grant) bool { return g.Lease != "" })
	err := r.send(requests, request{method: http.MethodPut, path: r.path, body: body, read: read})
	if err == nil {
		r.lease, r.requestIDUntil = granted.Lease, time.Time{}
	}
	return err
}

// end drains and deregisters the instance.
func (r *registration) end(ctx context.Context, hasCrashed bool) error {
	defer func() { <-r.stopped }()
	defer r.abort()
	r.stop()
	r.giveUpAt = time.Now().Add(failoverWait)
	// A registration in flight must not succeed after the deregistration.
	await(ctx, r.stopped, failoverWait)
	select {
	case <-r.stopped:
	default:
		return cmp.Or(ctx.Err(), ErrUnreachable)
	}
	if r.lease == "" {
		return nil
	}
	err := r.drain(ctx)
	if err == nil && hasCrashed {
		// To canary analysis, the end of a drained instance is planned.
		err = r.persist(ctx, r.write(http.MethodPut, "/status", object{"status": "DOWN"}))
	}
	if err == nil {
		err = r.persist(ctx, r.write(http.MethodDelete, "", object{}))
	}
	// These statuses mean that the registration has ended already.
	if statusOf(err) == http.StatusNotFound || statusOf(err) == http.StatusPreconditionFailed {
		return nil
	}
	return err
}

type drainProgress struct {
	Done        bool
	Missing     []string
	RemainingMs int64
}

func (r *registration) drain(ctx context.Context) error {
	started := time.Now()
	end := started.Add(drainWait + maxDrain)
	if deadline, isSet := ctx.Deadline(); isSet && deadline.Before(end) {
		end = deadline.Add(-time.Second) // Leave time to deregister.
	}
	renew := r.write(http.MethodPost, "/renew", object{})
	for {
		var progress drainProgress
		wait := max(time.Millisecond, min(drainRequestWait, time.Until(end)))
		req := r.write(http.MethodPost, "/drain", object{"waitMs": wait.Milliseconds()})
		req.wait, req.read = wait, into(&progress, func(p *drainProgress) bool {
			return p.Missing != nil && p.RemainingMs >= 0 && p.RemainingMs <= maxDrain.Milliseconds()
		})
		// The short request also finds a responsive member for the long one.
		if err := r.persist(ctx, renew); err != nil {
			return err
		}
		if err := r.persist(ctx, req); err != nil || progress.Done {
			return err
		}
		// Consumers keep calling until their caches expire, even if the cluster fails meanwhile.
		cached := max(time.Duration(progress.RemainingMs)*time.Millisecond, 100*time.Millisecond)
		caches, cancel := context.WithTimeout(ctx, min(cached, time.Until(end)))
		for sleep(caches, heartbeat) {
			_ = r.send(caches, renew)
		}
		cancel()
		r.giveUpAt = time.Now().Add(failoverWait)
		if time.Now().After(end) || (progress.RemainingMs == 0 && time.Since(started) > drainWait) {
			r.log.Warn("quorate: not every consumer has confirmed the drain", "missing", progress.Missing)
			return nil
		}
	}
}

// persist retries until no member has responded for failoverWait.
func (r *registration) persist(ctx context.Context, req request) error {
	ctx, cancel := context.WithDeadline(ctx, r.giveUpAt.Add(req.wait))
	defer cancel()
	for {
		err := r.send(ctx, req)
		if err == nil {
			r.giveUpAt = time.Now().Add(failoverWait)
		}
		if err == nil || statusOf(err) != 0 || !sleep(ctx, time.Second/4) {
			return err
		}
	}
}

func (r *registration) write(method, action string, body object) request {
	body["lease"] = r.lease
	return request{method: method, path: r.path + action, body: body}
}

func (r *registration) send(ctx context.Context, req request) error {
	return r.transport.do(ctx, r.transport.control, req)
}
