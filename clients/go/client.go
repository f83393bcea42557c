// Package quorate provides service registration, discovery and dynamic configuration with Quorate.
package quorate

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"runtime"
	"sync"
	"sync/atomic"
	"time"
)

// leaveWait is how long the last poll may take. This covers one unresponsive member.
const leaveWait = 5 * time.Second

// Config configures a Client. The zero value takes its settings from the environment.
type Config struct {
	Instance  Instance     // Describes this process. Leave it empty in a program that does not register.
	Endpoints []string     // Every member, as host:port or as a URL. The default is QUORATE_ENDPOINTS.
	Token     string       // The default is QUORATE_TOKEN.
	TokenFile string       // Reread for every request. The default is QUORATE_TOKEN_FILE.
	TLS       *tls.Config  // Enables TLS. The default uses QUORATE_CACERT, QUORATE_CERT and QUORATE_KEY.
	Logger    *slog.Logger // The default is slog.Default().
	// Transport carries the requests to members, with its own TLS settings. The default uses no proxy.
	Transport http.RoundTripper
	// Grace is how long Serve and ListenAndServe give requests in progress to finish. The default is one minute.
	Grace time.Duration
	// CacheDir keeps the last instances of each service, for a start without the cluster. The default is
	// QUORATE_CACHE_DIR.
	CacheDir string
}

// Client is a connection to a cluster. It is safe for concurrent use.
type Client struct {
	me           Instance
	endpoints    []string
	grace        time.Duration
	cacheDir     string
	log          *slog.Logger
	process      *process
	services     *serviceTable
	registration atomic.Pointer[registration]
	draining     chan struct{} // Holds a token during a drain, so that concurrent calls wait for the first.
	isCutOff     atomic.Bool   // True if no member has served the drain.
	isServer     atomic.Bool   // True once Handler or an RPCCounter has counted a request.
	hangLimit    hangLimit

	mu    sync.Mutex
	calls *http.Transport // Carries the requests to services.
}

// New returns a client. It does not contact the cluster.
func New(config Config) (*Client, error) {
	transport, err := newTransport(config)
	if err != nil {
		return nil, fmt.Errorf("quorate: %w", err)
	}
	c := &Client{grace: cmp.Or(config.Grace, time.Minute)}
	for _, each := range transport.endpoints {
		c.endpoints = append(c.endpoints, each.url.Host)
	}
	c.me = config.Instance.locate(c.endpoints)
	c.log, c.draining = cmp.Or(config.Logger, slog.Default()), make(chan struct{}, 1)
	c.cacheDir = cmp.Or(config.CacheDir, os.Getenv("QUORATE_CACHE_DIR"))
	c.process = newProcess(transport, c.me, c.log)
	c.services = newServiceTable(c)
	c.process.tidy = c.services.tidy
	return c, nil
}

// Instance returns Config.Instance, with the default address and ID for this client's endpoints.
func (c *Client) Instance() Instance { return c.me }

// Count counts requests and how many of them failed, for canary analysis. Handler and Service do this for you.
func (c *Client) Count(calls, errors int) {
	if calls > 0 {
		c.process.count(calls, max(0, min(errors, calls)))
	}
}

func (c *Client) countServed(result outcome, took time.Duration) {
	c.isServer.Store(true)
	c.process.countRequest(result, took)
}

// Drain drains and deregisters the instance. Keep serving until it returns. Watches continue. It lasts as long as the
// drain needs or until ctx ends, and gives up after 7 s without a response from the cluster.
func (c *Client) Drain(ctx context.Context) error { return c.drain(ctx, false) }

// Shutdown drains the instance as Drain does, reports the exit, and ends all goroutines and connections. cause is why
// the program ends: nil after a termination signal or a normal end. Canary analysis counts any other cause as a crash.
func (c *Client) Shutdown(ctx context.Context, cause error) error {
	if cause != nil {
		// The message is left out, because it may quote a secret.
		return c.close(ctx, exit{"crash", "the program ended with an error"})
	}
	return c.close(ctx, exit{Cause: "orderly"})
}

// Close is like Shutdown without a deadline, for a program that does not say why it ends. Canary analysis takes that
// neither as a failure nor as evidence of health.
func (c *Client) Close() { _ = c.close(context.Background(), exit{Cause: "unknown"}) }

func (c *Client) close(ctx context.Context, e exit) error {
	if isPanicking() {
		e = exit{"crash", "panic"}
	}
	c.process.announce(e)
	err := c.drain(ctx, e.Cause == "crash")
	leaving, cancel := context.WithTimeout(ctx, leaveWait)
	defer cancel()
	if c.isCutOff.Load() {
		cancel()
	}
	err = errors.Join(err, c.process.close(leaving))
	c.process.flush(ctx)
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.calls != nil {
		c.calls.CloseIdleConnections()
	}
	return err
}

func (c *Client) drain(ctx context.Context, hasCrashed bool) error {
	select {
	case c.draining <- struct{}{}:
	default:
		select {
		case c.draining <- struct{}{}:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	defer func() { <-c.draining }()
	r := c.registration.Swap(nil)
	if r == nil {
		return nil
	}
	err := r.end(ctx, hasCrashed)
	if c.isCutOff.Store(errors.Is(err, ErrUnreachable) && ctx.Err() == nil); err != nil {
		r.log.Warn("quorate: cannot end the registration; it will expire", "error", err)
		return fmt.Errorf("quorate: cannot drain %s: %w", c.me.ID, err)
	}
	return nil
}

// isPanicking reports whether the caller runs in a deferred call during a panic. Unlike recover, it changes nothing.
func isPanicking() bool {
	callers := make([]uintptr, 64)
	frames := runtime.CallersFrames(callers[:runtime.Callers(0, callers)])
	for {
		frame, more := frames.Next()
		if frame.Function == "runtime.gopanic" || !more {
			return frame.Function == "runtime.gopanic"
		}
	}
}
