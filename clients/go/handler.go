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
	"sync/atomic"
	"time"
)

const (
	// A caller that leaves after this long has timed out. It is just under the common timeout of one second.
	hungAfter = 900 * time.Millisecond
	// The limit for a request whose caller could leave unnoticed. It is just over the common long poll of 30 s.
	unobservedHungAfter = 35 * time.Second
)

// Health checks and scrapes say nothing about real requests, and would dilute their error rate.
var monitor = regexp.MustCompile(`^(quorate-health|kube-probe/|Consul Health Check|ELB-HealthChecker/|GoogleHC/|Envoy/HC|Prometheus/)`)

// A script that waits for a starting instance to become healthy must not count as failed requests.
var monitorPath = regexp.MustCompile(`^/(actuator/)?(healthz?|readyz?|livez|metrics)(/(live|read)\w*)?/?$`)

var longPollURL = regexp.MustCompile(`(?i)/(long[-_]?)?poll(ing)?(/|\?|$)|/watch(/|\?|$)|[?&](wait|waitMs|watch)(=|&|$)|[?&]transport=polling`)

// Handler counts the requests of next for canary analysis. A status of 500 or more is an error, as are a panic and a
// request that hangs until its caller times out. Early disconnects, streams and long polls are not.
func (c *Client) Handler(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, isCounted := w.(*statusWriter)
		if isCounted || monitor.MatchString(r.UserAgent()) || monitorPath.MatchString(r.URL.Path) {
			next.ServeHTTP(w, r)
			return
		}
		e := &exchange{client: c, ctx: r.Context(), arrived: time.Now(), uri: r.RequestURI, asksToWait: asksToWait(r.Header)}
		e.writer.ResponseWriter, e.writer.ctx = w, e.ctx
		if r.Body != nil && r.ContentLength != 0 {
			// net/http inspects the original request: the type of its body, and the form whose files it must remove.
			original := r
			r = r.WithContext(e.ctx)
			e.body.ReadCloser, r.Body = r.Body, &e.body
			defer func() { original.MultipartForm, original.Pattern = r.MultipartForm, r.Pattern }()
			defer time.AfterFunc(unobservedHungAfter, e.onOverdue).Stop()
		}
		// A handler that hangs may never return.
		defer context.AfterFunc(e.ctx, e.onContextEnd)()
		hasPanicked := true
		defer func() {
			// A proxy handler panics or responds with 502 if its caller has hung up.
			if e.ctx.Err() != nil {
				e.onContextEnd()
			}
			e.count(hasPanicked || e.writer.status.Load() >= http.StatusInternalServerError)
		}()
		next.ServeHTTP(&e.writer, r)
		hasPanicked = false
	})
}

func asksToWait(header http.Header) bool {
	// Java's client offers h2c with ordinary requests.
	upgrade := header.Get("Upgrade")
	return (upgrade != "" && upgrade != "h2c") || strings.Contains(header.Get("Accept"), "text/event-stream") ||
		strings.Contains(header.Get("Prefer"), "wait=")
}

// An exchange decides the outcome of one request, and counts it at most once.
type exchange struct {
	client     *Client
	ctx        context.Context
	arrived    time.Time
	uri        string
	asksToWait bool
	writer     statusWriter
	body       upload
	isDecided  atomic.Bool
}

func (e *exchange) count(hasFailed bool) {
	if !e.isDecided.Swap(true) {
		e.client.countRequest(hasFailed)
	}
}

func (e *exchange) onContextEnd() {
	// A deadline is the server's own, as with http.TimeoutHandler.
	hasTimedOut := time.Since(e.arrived) >= hungAfter || errors.Is(e.ctx.Err(), context.DeadlineExceeded)
	if status := e.writer.status.Load(); status != 0 {
		e.count(status >= http.StatusInternalServerError)
	} else if hasTimedOut && !e.mayTakeLong() {
		e.count(true)
	}
	e.isDecided.Store(true)
}

// onOverdue covers the requests for which net/http notices no disconnect: those whose body has not been read.
func (e *exchange) onOverdue() {
	if !e.body.isComplete.Load() && e.writer.status.Load() == 0 && !e.mayTakeLong() {
		e.count(true)
	}
}

func (e *exchange) mayTakeLong() bool {
	isUploading := e.body.isStarted.Load() && !e.body.isComplete.Load()
	return isUploading || e.asksToWait || longPollURL.MatchString(e.uri)
}

// An upload records how far the handler has read a request's body.
type upload struct {
	io.ReadCloser
	isStarted, isComplete atomic.Bool
}

func (u *upload) Read(buffer []byte) (int, error) {
	u.isStarted.Store(true)
	n, err := u.ReadCloser.Read(buffer)
	if err == io.EOF {
		u.isComplete.Store(true)
	}
	return n, err
}

// A statusWriter has the optional methods of net/http's own writer, because handlers assert them.
type statusWriter struct {
	http.ResponseWriter
	ctx    context.Context
	status atomic.Int64 // 0 unless the response started while the caller was waiting.
}

func (w *statusWriter) start(status int) {
	if w.status.Load() == 0 && w.ctx.Err() == nil {
		w.status.Store(int64(status))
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
