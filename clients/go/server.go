package quorate

import (
	"cmp"
	"context"
	"net"
	"net/http"
	"os"
	"os/signal"
	"syscall"
)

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
