// These tests cover the parts of the API that only Go has. See test/clients/contract for all shared behavior.

package quorate

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"testing"
	"time"
)

var background = context.Background()

func portOf(server *httptest.Server) int { return server.Listener.Addr().(*net.TCPAddr).Port }

func TestCallsKeepTheirInstanceAndAreCounted(t *testing.T) {
	member, client := start(t)
	echo := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { fmt.Fprint(w, r.RequestURI) }))
	defer echo.Close()
	member.list("demo/db", portOf(echo))
	proxyURL, _ := url.Parse(echo.URL)
	proxied := &http.Transport{Proxy: http.ProxyURL(proxyURL), DisableKeepAlives: true}
	defer func(original http.RoundTripper) { http.DefaultTransport = original }(http.DefaultTransport)
	http.DefaultTransport = proxied
	service := client.Service("demo/db")
	for want, transport := range map[string]http.RoundTripper{"/a": service, echo.URL + "/a": service.Transport(proxied)} {
		res, err := (&http.Client{Transport: transport}).Get("http://db/a")
		check(t, err, nil)
		body, _ := io.ReadAll(res.Body)
		check(t, string(body), want)
	}
	echo.Close()
	_, err := (&http.Client{Transport: service}).Get("http://db/a")
	client.Close()
	check(t, err != nil, true)
	check(t, member.counts(), [2]int64{3, 1})
}

func TestTransportIsReplaceable(t *testing.T) {
	member, _ := start(t)
	toMember := &http.Transport{DialContext: func(context.Context, string, string) (net.Conn, error) {
		return net.Dial("tcp", member.Listener.Addr().String())
	}}
	client, err := New(Config{Endpoints: []string{"member.invalid:1"}, Token: "t", Transport: toMember})
	check(t, err, nil)
	defer client.Close()
	check(t, watch(t, client, "demo/app").Value(), "one")
}

func TestCloseLeavesAPanicAlone(t *testing.T) {
	_, client := start(t)
	defer func() { check[any](t, recover(), "failure") }()
	defer client.Close()
	panic("failure")
}

func TestShutdownReturnsWhyItGaveUp(t *testing.T) {
	member, client := start(t)
	watch(t, client, "demo/app")
	member.isSilent.Store(true)
	ctx, cancel := context.WithTimeout(background, 100*time.Millisecond)
	defer cancel()
	check(t, errors.Is(client.Shutdown(ctx, nil), ErrUnreachable), true)
}
