package quorate

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"time"
)

// probeKey is the context key of the anonymous request that must precede a request with a token.
type probeKey struct{}

// withProbe marks a request whose token may cross a network in plain text. Members respond to the probe with 404, and
// neither audit it nor count it as an anonymous client.
func withProbe(req *http.Request) *http.Request {
	if req.Header.Get("Authorization") == "" || req.URL.Scheme == "https" || isLocalHost(req.URL.Hostname()) {
		return req
	}
	target := *req.URL
	target.Path, target.RawQuery = "/api/v1/", ""
	probe := &http.Request{Method: http.MethodGet, URL: &target, Header: http.Header{}}
	return req.WithContext(context.WithValue(req.Context(), probeKey{}, probe))
}

// checkProbe consumes the response, and returns an error if a member, or a proxy in front of it, demands TLS.
func checkProbe(res *http.Response) error {
	defer res.Body.Close()
	content, err := io.ReadAll(http.MaxBytesReader(nil, res.Body, maxResponseBytes))
	if res.Header.Get("X-Quorate-Reason") == "CONNECTION_REJECTED" ||
		strings.HasPrefix(strings.ToLower(res.Header.Get("Location")), "https:") ||
		(res.StatusCode == http.StatusBadRequest && bytes.Contains(content, []byte("HTTPS"))) {
		return fmt.Errorf("the endpoint requires https://: HTTP %d: %.200q", res.StatusCode, content)
	}
	return err
}

// dialPlain sends the probe in place of a TLS handshake. net/http replaces connections on its own, so only the dialer
// sees each of them.
func dialPlain(ctx context.Context, address string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, dialTimeout(ctx))
	defer cancel()
	conn, err := dialMember(ctx, address, nil)
	probe, isDue := ctx.Value(probeKey{}).(*http.Request)
	if err != nil || !isDue {
		return conn, err
	}
	stop := context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Now()) })
	isReusable, err := sendProbe(conn, probe)
	if stop() && err == nil && isReusable {
		return conn, nil
	}
	if conn.Close(); err != nil {
		return nil, err
	}
	// A proxy may close the connection after each response.
	return dialMember(ctx, address, nil)
}

func sendProbe(conn net.Conn, probe *http.Request) (isReusable bool, err error) {
	if err := probe.Write(conn); err != nil {
		return false, err
	}
	res, err := http.ReadResponse(bufio.NewReader(conn), probe)
	if err != nil {
		return false, err
	}
	return !res.Close, checkProbe(res)
}

// A probingTransport wraps Config.Transport, which hides its connections. It probes each host first, and again after a
// failure.
type probingTransport struct {
	inner    http.RoundTripper
	accepted sync.Map // The hosts that accept plain text.
}

func (p *probingTransport) RoundTrip(req *http.Request) (*http.Response, error) {
	probe, isDue := req.Context().Value(probeKey{}).(*http.Request)
	if _, isAccepted := p.accepted.Load(req.URL.Host); isDue && !isAccepted {
		res, err := p.inner.RoundTrip(probe.Clone(req.Context()))
		if err == nil {
			err = checkProbe(res)
		}
		if err != nil {
			return nil, err
		}
		p.accepted.Store(req.URL.Host, true)
	}
	res, err := p.inner.RoundTrip(req)
	if err != nil || res.StatusCode != http.StatusOK {
		p.accepted.Delete(req.URL.Host)
	}
	return res, err
}

func (p *probingTransport) CloseIdleConnections() {
	(&http.Client{Transport: p.inner}).CloseIdleConnections()
}
