package quorate

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"sync/atomic"
	"time"
)

// A caller that gives a connection less time than this has learned nothing about the instance.
const minConnectTime = 100 * time.Millisecond

// RoundTrip sends a request to a picked instance in place of the URL's host, which makes a Service the Transport for an
// http.Client. It ejects an instance that it cannot connect to, and counts the request for canary analysis. It uses the
// settings of http.DefaultTransport, but no proxy.
func (s *Service) RoundTrip(req *http.Request) (*http.Response, error) {
	return s.Transport(s.client.direct()).RoundTrip(req)
}

// Transport is like the Service itself as an http.RoundTripper, but sends requests through base.
func (s *Service) Transport(base http.RoundTripper) http.RoundTripper { return picking{s, base} }

type picking struct {
	service *Service
	base    http.RoundTripper
}

func (p picking) RoundTrip(req *http.Request) (*http.Response, error) {
	peer, err := p.service.Pick(req.Context())
	if err != nil {
		return nil, errors.Join(err, cmp.Or[io.ReadCloser](req.Body, http.NoBody).Close())
	}
	var attempt dial
	req = req.Clone(attempt.trace(req.Context()))
	req.URL.Scheme, req.URL.Host = cmp.Or(req.URL.Scheme, "http"), peer.Authority()
	if p.mayUseProxy(req) {
		// A proxy is told the Host, and not the URL's host.
		req.Host = peer.Authority()
	}
	started := time.Now()
	res, err := p.base.RoundTrip(req)
	if err != nil && attempt.hasFailed(req.Context(), err) {
		p.service.Eject(peer)
	}
	if !errors.Is(req.Context().Err(), context.Canceled) {
		p.service.client.countCall(req.Context(), res, err, time.Since(started))
	}
	return res, err
}

func (c *Client) countCall(ctx context.Context, res *http.Response, err error, took time.Duration) {
	// Many fast calls would hide a server's slow responses.
	if c.isServer.Load() {
		took = untimed
	}
	// http.Client's own timer may cancel the request just before the context notices its deadline.
	deadline, hasDeadline := ctx.Deadline()
	var cause net.Error
	switch {
	case err == nil:
		c.process.countRequest(outcomeOf(res.StatusCode), took)
	case hasDeadline && !time.Now().Before(deadline), errors.As(err, &cause) && cause.Timeout():
		c.process.countRequest(hung, untimed)
	default:
		c.process.countRequest(failed, untimed)
	}
}

func (p picking) mayUseProxy(req *http.Request) bool {
	proxyOf := http.ProxyFromEnvironment
	if base, isPlain := p.base.(*http.Transport); isPlain {
		proxyOf = base.Proxy
	}
	if proxyOf == nil {
		return false
	}
	proxy, _ := proxyOf(req)
	return proxy != nil
}

// direct returns http.DefaultTransport without its proxy, unless the program has replaced it with another type.
func (c *Client) direct() http.RoundTripper {
	base, isPlain := http.DefaultTransport.(*http.Transport)
	if !isPlain {
		return http.DefaultTransport
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.calls == nil {
		c.calls = base.Clone()
		c.calls.Proxy = nil
	}
	return c.calls
}

// A dial follows a request's attempt to connect, because the error of a timeout does not say how far the request got.
type dial struct {
	started     atomic.Pointer[time.Time]
	isConnected atomic.Bool
}

func (d *dial) trace(ctx context.Context) context.Context {
	return httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{
		// The transport starts again if an idle connection turns out to be closed.
		GetConn: func(string) { d.isConnected.Store(false) },
		ConnectStart: func(string, string) {
			now := time.Now()
			d.started.CompareAndSwap(nil, &now)
		},
		ConnectDone: func(_, _ string, err error) { d.isConnected.CompareAndSwap(false, err == nil) },
		GotConn:     func(httptrace.GotConnInfo) { d.isConnected.Store(true) },
	})
}

// hasFailed reports whether a request that ended with err could not connect.
func (d *dial) hasFailed(ctx context.Context, err error) bool {
	if op := new(net.OpError); errors.As(err, &op) && op.Op == "dial" && ctx.Err() == nil {
		return true
	}
	started := d.started.Load()
	return started != nil && !d.isConnected.Load() && time.Since(*started) >= minConnectTime
}
