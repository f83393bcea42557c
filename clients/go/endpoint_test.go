package quorate

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/binary"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"sync/atomic"
	"testing"
	"time"
)

// A fakeDNS gives every name the same addresses. Without any, it fails.
type fakeDNS struct {
	hosts  atomic.Value
	isSlow atomic.Bool
}

func resolveTo(t *testing.T, hosts ...string) *fakeDNS {
	dns, original := &fakeDNS{}, net.DefaultResolver
	dns.hosts.Store(hosts)
	net.DefaultResolver = &net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) {
		client, server := net.Pipe()
		go dns.serve(server)
		return client, nil
	}}
	t.Cleanup(func() { net.DefaultResolver = original })
	return dns
}

// serve answers one query in the format of DNS over TCP.
func (d *fakeDNS) serve(conn net.Conn) {
	defer conn.Close()
	query, hosts := make([]byte, 512), d.hosts.Load().([]string)
	if _, err := conn.Read(query); err != nil || len(hosts) == 0 {
		return
	}
	if d.isSlow.Load() {
		time.Sleep(relookupWait * 3 / 2)
	}
	end := 14
	for query[end] != 0 {
		end += int(query[end]) + 1
	}
	response, kind := query[:end+5], query[end+2]
	copy(response[4:], []byte{0x81, 0x80, 0, 1, 0, 0, 0, 0, 0, 0})
	for _, host := range hosts {
		if address := netip.MustParseAddr(host); address.Is4() == (kind == 1) {
			response[9]++
			response = append(response, 0xc0, 12, 0, kind, 0, 1, 0, 0, 0, 0, 0, byte(address.BitLen()/8))
			response = append(response, address.AsSlice()...)
		}
	}
	binary.BigEndian.PutUint16(response, uint16(len(response)-2))
	_, _ = conn.Write(response)
}

// membersAt starts a member with TLS on one port of each host. Their certificate is valid for example.com.
func membersAt(t *testing.T, hosts ...string) (members []*fakeMember, config Config) {
	port := 0
	for _, host := range hosts {
		listener, err := net.Listen("tcp", net.JoinHostPort(host, fmt.Sprint(port)))
		if err != nil {
			t.Skip(err)
		}
		m := &fakeMember{updates: map[string]object{}}
		m.Server = &httptest.Server{Listener: listener, Config: &http.Server{ErrorLog: slog.NewLogLogger(quiet.Handler(), 0)}}
		m.Config.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if name, _, _ := net.SplitHostPort(r.Host); name != "example.com" || r.TLS.ServerName != name {
				t.Errorf("the request is for %s, and the connection for %s", r.Host, r.TLS.ServerName)
			}
			m.ServeHTTP(w, r)
		})
		m.StartTLS()
		t.Cleanup(m.Close)
		m.put("demo/app", host)
		m.list("demo/db", 1)
		members, port = append(members, m), portOf(m.Server)
	}
	roots := x509.NewCertPool()
	roots.AddCert(members[0].Certificate())
	endpoints := []string{fmt.Sprint("example.com:", port)}
	return members, Config{Endpoints: endpoints, TLS: &tls.Config{RootCAs: roots}, Token: "t", Logger: quiet}
}

var quiet = slog.New(slog.NewTextHandler(io.Discard, nil))

func open(t *testing.T, config Config) *Client {
	client, err := New(config)
	check(t, err, nil)
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(background, 100*time.Millisecond)
		defer cancel()
		_ = client.Shutdown(ctx, nil)
	})
	return client
}

func until(t *testing.T, condition func() bool) {
	t.Helper()
	for end := time.Now().Add(30 * time.Second); !condition(); time.Sleep(time.Millisecond) {
		if time.Now().After(end) {
			t.Fatal("timed out")
		}
	}
}

func TestLeavesTheAddressOfAMemberThatIsCutOff(t *testing.T) {
	hosts := []string{"127.0.0.1", "127.0.0.2", "::1"}
	for _, allowsStale := range []bool{false, true} {
		t.Run(fmt.Sprint("stale reads: ", allowsStale), func(t *testing.T) {
			resolveTo(t, hosts...)
			members, config := membersAt(t, hosts...)
			client := open(t, config)
			document := watch(t, client, "demo/app")
			if allowsStale {
				_, err := client.Service("demo/db").Pick(background)
				check(t, err, nil)
			}
			for healthy, host := range hosts {
				for at, each := range members {
					each.isCutOff.Store(at != healthy)
				}
				until(t, func() bool { return document.Value() == host })
			}
			check(t, config.TLS.ServerName, "")
		})
	}
}

func TestOneRequestTriesEveryAddress(t *testing.T) {
	hosts := []string{"127.0.0.1", "127.0.0.2", "127.0.0.3"}
	resolveTo(t, hosts...)
	members, config := membersAt(t, hosts...)
	transport := open(t, config).process.transport
	for _, healthy := range []int{0, 2, 1, 0, 1, 2} {
		for at, each := range members {
			each.isCutOff.Store(at != healthy)
		}
		check(t, transport.do(background, transport.control, request{method: http.MethodPost, path: "renew"}), nil)
	}
}

func TestFindsNewAddressesAndKeepsTheLastIfLookupsFail(t *testing.T) {
	dns := resolveTo(t, "127.0.0.1")
	members, config := membersAt(t, "127.0.0.1", "127.0.0.2")
	document := watch(t, open(t, config), "demo/app")
	dns.hosts.Store([]string{"127.0.0.1", "127.0.0.2"})
	members[0].isCutOff.Store(true)
	until(t, func() bool { return document.Value() == "127.0.0.2" })
	dns.hosts.Store([]string{})
	members[0].isCutOff.Store(false)
	members[1].isCutOff.Store(true)
	until(t, func() bool { return document.Value() == "127.0.0.1" })
}

func TestOneRequestFollowsANameThatHasMoved(t *testing.T) {
	dns := resolveTo(t, "127.0.0.1")
	hosts := []string{"127.0.0.1", "127.0.0.2", "127.0.0.3"}
	members, config := membersAt(t, hosts...)
	transport := open(t, config).process.transport
	for at, host := range hosts {
		dns.hosts.Store([]string{host})
		dns.isSlow.Store(at == 2)
		check(t, transport.do(background, transport.control, request{method: http.MethodPost, path: "renew"}), nil)
		members[at].Close()
	}
}

func TestClosesAConnectionWhoseHandshakeIsNotAnswered(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	check(t, err, nil)
	defer listener.Close()
	transport := open(t, Config{Endpoints: []string{listener.Addr().String()}, TLS: &tls.Config{}}).process.transport
	check(t, transport.do(background, transport.control, request{method: http.MethodGet}) != nil, true)
	conn, err := listener.Accept()
	check(t, err, nil)
	defer conn.Close()
	// Only a spare connection may wait this long.
	_ = conn.SetDeadline(time.Now().Add(spareTimeout / 2))
	_, err = io.Copy(io.Discard, conn)
	check(t, err, nil)
}
