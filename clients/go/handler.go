package quorate

import (
	"bufio"
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// Health checks and scrapes say nothing about real requests, and would dilute their error rate.
var monitor = regexp.MustCompile(`^(quorate-health|kube-probe/|Consul Health Check|ELB-HealthChecker/|GoogleHC/|Envoy/HC|Prometheus/)`)

// A script that waits for a starting instance to become healthy must not count as failed requests.
var monitorPath = regexp.MustCompile(`^/(actuator/)?(healthz?|readyz?|livez|metrics)(/(live|read)\w*)?/?$`)

var longPollURL = regexp.MustCompile(`(?i)/(long[-_]?)?poll(ing)?(/|\?|$)|/watch(/|\?|$)|[?&](wait|waitMs|watch)(=|&|$)|[?&]transport=polling`)

// Handler counts the requests of next for canary analysis: whether each one succeeded, was refused, failed or hung, and
// how long it took. A panic is a failure. Streams and long polls are not hung, and neither is a request whose caller
// leaves early and whose handler then returns.
func (c *Client) Handler(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, isCounted := w.(*statusWriter)
		if isCounted || monitor.MatchString(r.UserAgent()) || monitorPath.MatchString(r.URL.Path) {
			next.ServeHTTP(w, r)
			return
		}
		e := &exchange{client: c, ctx: r.Context(), arrived: time.Now(), isLongLived: isLongLived(r)}
		e.writer.ResponseWriter, e.writer.ctx = w, e.ctx
		if r.Body != nil && r.ContentLength != 0 {
			// net/http inspects the original request: the type of its body, and the form whose files it must remove.
			original := r
			r = r.WithContext(e.ctx)
			e.body.ReadCloser, e.body.unread, r.Body = r.Body, r.ContentLength, &e.body
			defer func() { original.MultipartForm, original.Pattern = r.MultipartForm, r.Pattern }()
		}
		// A handler that hangs may never return.
		defer time.AfterFunc(c.hangLimit.get(), e.onOverdue).Stop()
		defer context.AfterFunc(e.ctx, e.onContextEnd)()
		hasPanicked := true
		defer func() { e.onEnd(hasPanicked) }()
		next.ServeHTTP(&e.writer, r)
		hasPanicked = false
	})
}

func isLongLived(r *http.Request) bool {
	header := r.Header
	// Java's client offers h2c with ordinary requests.
	upgrade := header.Get("Upgrade")
	return (upgrade != "" && upgrade != "h2c") || strings.Contains(header.Get("Accept"), "text/event-stream") ||
		strings.Contains(header.Get("Prefer"), "wait=") || longPollURL.MatchString(r.RequestURI)
}

// An exchange decides the outcome of one request, and counts it at most once.
type exchange struct {
	client      *Client
	ctx         context.Context
	arrived     time.Time
	isLongLived bool
	writer      statusWriter
	body        upload
	contextEnd  sync.Once
	isDecided   atomic.Bool
}

func (e *exchange) count(result outcome, took time.Duration) {
	if !e.isDecided.Swap(true) {
		e.client.countServed(result, took)
	}
}

func (e *exchange) onEnd(hasPanicked bool) {
	status := int(e.writer.status.Load())
	switch result, took := outcomeOf(status), time.Since(e.arrived); {
	// A proxy handler panics or responds with 502 if its caller has hung up.
	case e.ctx.Err() != nil:
		e.onContextEnd()
		e.isDecided.Store(true)
	case hasPanicked:
		e.count(failed, untimed)
	case result != succeeded || e.isLongLived || status == http.StatusSwitchingProtocols:
		e.count(result, untimed)
	default:
		e.client.hangLimit.learn(took)
		e.count(result, took)
	}
}

// onContextEnd leaves the request pending after an early disconnect, because its handler may still hang.
func (e *exchange) onContextEnd() {
	e.contextEnd.Do(func() {
		if status := e.writer.status.Load(); status != 0 {
			e.count(outcomeOf(int(status)), untimed)
		} else if !e.isLongLived && e.hasTimedOut() {
			e.count(hung, untimed)
		}
	})
}

func (e *exchange) hasTimedOut() bool {
	waited := time.Since(e.arrived)
	if idle, isUnfinished := e.body.sinceLastRead(); isUnfinished {
		if idle == 0 {
			return false
		}
		waited = idle
	}
	// A deadline is the server's own, as with http.TimeoutHandler.
	return errors.Is(e.ctx.Err(), context.DeadlineExceeded) || e.client.hangLimit.noteDisconnect(waited)
}

func (e *exchange) onOverdue() {
	if e.isDecided.Load() || e.isLongLived || e.writer.status.Load() != 0 || e.writer.isLate.Load() {
		return
	}
	// While the handler waits for an upload, the slow party is the caller.
	idle, isUnfinished := e.body.sinceLastRead()
	if limit := e.client.hangLimit.get(); isUnfinished && idle < limit && e.ctx.Err() == nil {
		time.AfterFunc(limit-idle, e.onOverdue)
	} else {
		e.count(hung, untimed)
	}
}

// A statusWriter has the optional methods of net/http's own writer, because handlers assert them.
type statusWriter struct {
	http.ResponseWriter
	ctx    context.Context
	status atomic.Int64 // 0 unless the response started while the caller was waiting.
	isLate atomic.Bool  // The response started after the caller had left.
}

func (w *statusWriter) start(status int) {
	if w.status.Load() != 0 {
		return
	}
	if w.ctx.Err() == nil {
		w.status.Store(int64(status))
	} else {
		w.isLate.Store(true)
	}
}

func (w *statusWriter) WriteHeader(status int) {
	if status >= http.StatusOK {
		w.start(status)
	}
	w.ResponseWriter.WriteHeader(status)
}

func (w *statusWriter) Write(content []byte) (int, error) {
	w.start(http.StatusOK)
	return w.ResponseWriter.Write(content)
}

func (w *statusWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }

func (w *statusWriter) ReadFrom(r io.Reader) (int64, error) {
	before := w.status.Load()
	w.start(http.StatusOK)
	n, err := io.Copy(w.ResponseWriter, r)
	if n == 0 {
		// The handler can still respond with an error.
		w.status.Store(before)
	}
	return n, err
}

func (w *statusWriter) Flush() { _ = w.FlushError() }

func (w *statusWriter) FlushError() error {
	w.start(http.StatusOK)
	return http.NewResponseController(w.ResponseWriter).Flush()
}

func (w *statusWriter) Hijack() (net.Conn, *bufio.ReadWriter, error) {
	conn, buffer, err := http.NewResponseController(w.ResponseWriter).Hijack()
	if err == nil {
		w.start(http.StatusSwitchingProtocols)
	}
	return conn, buffer, err
}

func (w *statusWriter) CloseNotify() <-chan bool {
	if notifier, isOne := w.ResponseWriter.(interface{ CloseNotify() <-chan bool }); isOne {
		return notifier.CloseNotify()
	}
	return nil
}
