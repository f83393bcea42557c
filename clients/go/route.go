package quorate

import (
	"context"
	"net"
	"net/netip"
	"net/url"
	"slices"
	"strings"
)

// routeAddress returns the local address for the first endpoint with a route, or "" if DNS or the routes do not tell
// before ctx ends. Loopback comes last, because a member's own name often leads there on its host.
func routeAddress(ctx context.Context, endpoints []string) (loopback string) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	// Names are looked up at once, so that a slow one does not use up the others' time.
	results := make([]chan string, len(endpoints))
	for at, endpoint := range endpoints {
		results[at] = make(chan string, 1)
		go func() { results[at] <- sourceFor(addressesOf(ctx, endpoint)...) }()
	}
	for _, result := range results {
		if address := <-result; address != "" && !isLoopback(address) {
			return address
		} else if loopback == "" {
			loopback = address
		}
	}
	return loopback
}

// likelyAddress returns the address of the default route, or else of the first interface, or "" if there is none.
func likelyAddress() string {
	// These are reserved for documentation, so only a default route leads to them.
	if address := sourceFor(netip.MustParseAddr("192.0.2.1"), netip.MustParseAddr("2001:db8::1")); address != "" {
		return address
	}
	var own []netip.Addr
	all, _ := net.InterfaceAddrs()
	for _, each := range all {
		if prefix, _ := netip.ParsePrefix(each.String()); prefix.Addr().IsGlobalUnicast() {
			own = append(own, prefix.Addr())
		}
	}
	return sourceFor(own...)
}

func addressesOf(ctx context.Context, endpoint string) []netip.Addr {
	parts := strings.Split(strings.TrimSpace(endpoint), "://")
	u, err := url.Parse("//" + parts[len(parts)-1])
	if err != nil || u.Host == "" {
		return nil
	} else if u.Hostname() == "" {
		return []netip.Addr{netip.MustParseAddr("127.0.0.1")} // Go dials ":7101" on this host.
	}
	found, _ := net.DefaultResolver.LookupNetIP(ctx, "ip", u.Hostname())
	return found
}

// sourceFor returns the local address for the first destination with a route, IPv4 before IPv6, or "" if none has one.
// Connecting a UDP socket sends no packet.
func sourceFor(destinations ...netip.Addr) string {
	slices.SortStableFunc(destinations, func(a, b netip.Addr) int { return a.Unmap().BitLen() - b.Unmap().BitLen() })
	for _, each := range destinations {
		if probe, err := net.DialUDP("udp", nil, net.UDPAddrFromAddrPort(netip.AddrPortFrom(each.Unmap(), 9))); err == nil {
			source := probe.LocalAddr().(*net.UDPAddr).AddrPort().Addr().Unmap()
			_ = probe.Close()
			return source.String()
		}
	}
	return ""
}
