package quorate

import (
	"bufio"
	"cmp"
	"context"
	"io"
	"net"
	"net/http"
	"os"
	"os/signal"
	"regexp"
	"syscall"
)

// Health checks and scrapes say nothing about real requests, and would dilute their error rate.
var monitor = regexp.MustCompile(`^(quorate-health|kube-probe/|Consul Health Check|ELB-HealthChecker/|GoogleHC/|Envoy/HC|Prometheus/)`)

// A script that waits for a starting instance to become healthy must not count as failed requests.
var monitorPath = regexp.MustCompile(`^/(actuator/)?(healthz?|readyz?|livez|metrics)(/(live|read)\w*)?/?$`)

// ListenAndServe is Serve until SIGTERM or SIGINT. A second signal has its usual effect. The default for server.Addr is
// QUORATE_LISTEN, or else the instance's address.
func (c *Client) ListenAndServe(server *http.Server) error {
	listener, err := net.Listen("tcp", cmp.Or(server.Addr, os.Getenv("QUORATE_LISTEN"), c.me.Authority()))
	if err != nil {
		_ = c.Shutdown(context.Background(), err)
		return err
	}
	signaled, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	context.AfterFunc(signaled, stop)
	return c.Serve(signaled, server, listener)
}

// Serve serves HTTP, registers the instance and counts its requests. When ctx ends, it drains the instance, gives
// requests in progress Config.Grace to finish, closes the client and returns nil.
func (c *Client) Serve(ctx context.Context, server *http.Server, listener net.Listener) (err error) {
	background := context.WithoutCancel(ctx)
	defer server.Close()
	if server.Handler == nil {
		server.Handler = http.DefaultServeMux
	}
	server.Handler = c.Handler(server.Handler)
	failed := make(chan error, 1)
	go func() { failed <- server.Serve(listener) }()
	if err = c.Register(); err == nil {
		select {
		case err = <-failed:
		case <-c.process.ctx.Done():
		case <-ctx.Done():
		}
	}
	if err == http.ErrServerClosed {
		c.Close()
		return err
	} else if err != nil {
		_ = c.Shutdown(background, err)
		return err
	}
	c.process.announce(exit{Cause: "orderly"})
	_ = c.Drain(background) // The error is logged, and the registration expires.
	defer c.Close()
	grace, cancel := context.WithTimeout(background, c.grace)
	defer cancel()
	return server.Shutdown(grace)
}

// Handler counts the requests of next for canary analysis. A status of 500 or more, or a panic, is an error.
func (c *Client) Handler(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, isCounted := w.(*statusWriter)
		if isCounted || monitor.MatchString(r.UserAgent()) || monitorPath.MatchString(r.URL.Path) {
			next.ServeHTTP(w, r)
			return
		}
		writer, hasPanicked := &statusWriter{ResponseWriter: w}, true
		defer func() {
			// A proxy handler panics or responds with 502 if its caller has hung up.
			if r.Context().Err() == nil {
				c.countRequest(hasPanicked || writer.status >= http.StatusInternalServerError)
			}
		}()
		next.ServeHTTP(writer, r)
		hasPanicked = false
	})
}

// A statusWriter has the optional methods of net/http's own writer, because handlers assert them.
type statusWriter struct {
	http.ResponseWriter
	status int
}

func (w *statusWriter) WriteHeader(status int) {
	if w.status < http.StatusOK {
		w.status = status
	}
	w.ResponseWriter.WriteHeader(status)
}

func (w *statusWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }

func (w *statusWriter) ReadFrom(r io.Reader) (int64, error) { return io.Copy(w.ResponseWriter, r) }

func (w *statusWriter) Flush() { _ = w.FlushError() }

func (w *statusWriter) FlushError() error {
	return http.NewResponseController(w.ResponseWriter).Flush()
}

func (w *statusWriter) Hijack() (net.Conn, *bufio.ReadWriter, error) {
	return http.NewResponseController(w.ResponseWriter).Hijack()
}

func (w *statusWriter) CloseNotify() <-chan bool {
	if notifier, isOne := w.ResponseWriter.(interface{ CloseNotify() <-chan bool }); isOne {
		return notifier.CloseNotify()
	}
	return nil
}
