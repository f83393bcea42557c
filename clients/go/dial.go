package quorate

import (
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"time"
)

// otherFamilyDelay is the head start of an address over the other IP family, whose route may be the only one that works.
// It is the default of net.Dialer.
const otherFamilyDelay = 300 * time.Millisecond

// A route tells the dialer which address of a name to connect to.
type route struct {
	name           string
	address, other netip.Addr
}

type routeKey struct{}

// newDirectTransport uses no proxy and follows no redirects, so the token goes only to members.
func newDirectTransport(tlsConfig func() *tls.Config) *http.Transport {
	return &http.Transport{
		DialContext: func(ctx context.Context, _, address string) (net.Conn, error) {
			return dialPlain(ctx, address)
		},
		DialTLSContext: func(ctx context.Context, _, address string) (net.Conn, error) {
			// A nil config would mean plain text.
			return dialMember(ctx, address, cmp.Or(tlsConfig(), &tls.Config{}))
		},
		MaxIdleConnsPerHost: 1,
		DisableCompression:  true,
	}
}

// routed returns a request that goes to one address of its endpoint. The Host header keeps the name.
func routed(req *http.Request, to *endpoint, address netip.Addr) *http.Request {
	if !address.IsValid() {
		return req
	}
	req = req.Clone(context.WithValue(req.Context(), routeKey{}, route{to.url.Hostname(), address, to.otherFamily(address)}))
	// net/http pools connections by this field. It needs both parts, because a proxy may route names that share an address.
	req.URL.Host = fmt.Sprintf("%x.%s", address.AsSlice(), req.URL.Host)
	return req
}

// dialMember has its own timeout, which includes the TLS handshake, because net/http lets a dial outlast its request.
func dialMember(ctx context.Context, address string, config *tls.Config) (conn net.Conn, err error) {
	ctx, cancel := context.WithTimeout(ctx, dialTimeout(ctx))
	defer cancel()
	name, port, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	if r, isRouted := ctx.Value(routeKey{}).(route); isRouted {
		name = r.name
		conn, err = r.connect(ctx, port)
	} else {
		conn, err = new(net.Dialer).DialContext(ctx, "tcp", address)
	}
	if err != nil || config == nil {
		return conn, err
	}
	config = config.Clone()
	config.ServerName = cmp.Or(config.ServerName, name)
	secure := tls.Client(conn, config)
	if err := secure.HandshakeContext(ctx); err != nil {
		conn.Close()
		return nil, err
	}
	return secure, nil
}

// connect also tries the other family if the address stays silent (RFC 8305). After an error, the request fails over.
func (r route) connect(ctx context.Context, port string) (net.Conn, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	to := func(address netip.Addr) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "tcp", net.JoinHostPort(address.String(), port))
	}
	fallback := make(chan net.Conn, 1)
	go func() {
		defer close(fallback)
		if r.other.IsValid() && sleep(ctx, otherFamilyDelay) {
			if conn, err := to(r.other); err == nil {
				fallback <- conn
				cancel()
			}
		}
	}()
	conn, err := to(r.address)
	cancel()
	if other := <-fallback; other != nil && err != nil {
		return other, nil
	} else if other != nil {
		other.Close()
	}
	return conn, err
}
