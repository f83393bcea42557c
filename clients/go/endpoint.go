package quorate

import (
	"context"
	"math/rand/v2"
	"net"
	"net/netip"
	"net/url"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// relookupWait is how long a request waits for a new lookup before it uses the last addresses.
const relookupWait = 250 * time.Millisecond

// A member is one address of an endpoint. The address is zero if the URL says it all, or if the name did not resolve.
type member struct {
	endpoint int64
	address  netip.Addr
}

// An endpoint is a configured URL. Its name may have an address for each member, of which one is in use.
type endpoint struct {
	url        url.URL
	resolves   bool        // False for an IP address, and with Config.Transport, which does its own lookups.
	responsive atomic.Bool // True if it has responded, and has not timed out since.
	offset     int         // Spreads clients over the addresses.

	mu        sync.Mutex
	addresses []netip.Addr // The first is in use.
	failed    netip.Addr   // The address that has failed last.
	isDue     bool         // True if an address has failed since the last lookup started.
	lookup    *lookup      // Nil unless one is in progress.
}

type lookup struct {
	startedAt time.Time
	done      chan struct{}
	err       error
}

func newEndpoint(u url.URL, hasCustomTransport bool) *endpoint {
	_, err := netip.ParseAddr(u.Hostname())
	return &endpoint{url: u, resolves: err != nil && u.Hostname() != "" && !hasCustomTransport, offset: rand.N(1 << 20)}
}

// known returns the last addresses, starting with the one in use. Without any, it returns the zero address.
func (e *endpoint) known() []netip.Addr {
	e.mu.Lock()
	defer e.mu.Unlock()
	if len(e.addresses) == 0 {
		return []netip.Addr{{}}
	}
	return e.addresses
}

// isLocal reports whether the endpoint is known to lead to this host's loopback interface.
func (e *endpoint) isLocal() bool {
	return isLocalHost(e.url.Hostname()) || slices.ContainsFunc(e.known(), isLocalIP)
}

// isLocalHost looks up no name.
func isLocalHost(host string) bool { return host == "" || isLoopback(host) || isLocalIP(ipOf(host)) }

func isLocalIP(ip netip.Addr) bool { return ip.IsLoopback() || ip.IsUnspecified() }

// skip moves on to the next address, unless another request already has.
func (e *endpoint) skip(failed netip.Addr) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if len(e.addresses) > 0 && e.addresses[0] == failed {
		e.addresses, e.failed, e.isDue = rotated(e.addresses, 1), failed, true
	}
}

// resolve looks the name up before its first use and after a failure. The lookup outlasts a request that gives up on it,
// and ends with lifetime.
func (e *endpoint) resolve(ctx, lifetime context.Context) error {
	e.mu.Lock()
	isKnown := len(e.addresses) > 0
	if !e.resolves || (isKnown && (!e.isDue || e.lookup != nil)) {
		e.mu.Unlock()
		return nil
	}
	pending := e.startLookup(lifetime)
	e.mu.Unlock()
	if isKnown {
		await(ctx, pending.done, relookupWait)
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	select {
	case <-pending.done:
		return pending.err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// refresh looks up the names that have failed, and waits for the results. Call it when no known address is left to try.
func refresh(ctx, lifetime context.Context, endpoints []*endpoint) {
	var pending []*lookup
	for _, e := range endpoints {
		e.mu.Lock()
		if e.isDue || e.lookup != nil {
			pending = append(pending, e.startLookup(lifetime))
		}
		e.mu.Unlock()
	}
	for _, each := range pending {
		await(ctx, each.done, requestTimeout-time.Since(each.startedAt))
	}
}

// startLookup returns the lookup in progress, or a new one. The caller must hold mu.
func (e *endpoint) startLookup(lifetime context.Context) *lookup {
	if e.lookup == nil {
		e.lookup, e.isDue = &lookup{startedAt: time.Now(), done: make(chan struct{})}, false
		go e.lookUp(lifetime, e.lookup)
	}
	return e.lookup
}

func (e *endpoint) lookUp(ctx context.Context, pending *lookup) {
	defer close(pending.done)
	ctx, cancel := context.WithTimeout(ctx, spareTimeout)
	defer cancel()
	found, err := net.DefaultResolver.LookupNetIP(ctx, "ip", e.url.Hostname())
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.lookup, pending.err = nil, err; err != nil || len(found) == 0 {
		return
	}
	ordered, first := e.order(found), 0
	if len(e.addresses) > 0 {
		if first = slices.Index(ordered, e.addresses[0]); first < 0 || e.addresses[0] == e.failed {
			first = slices.Index(ordered, e.failed) + 1
		}
	}
	e.addresses = rotated(ordered, first)
}

// order is the same for every lookup, even if the DNS server shuffles its records. The family that the resolver prefers
// comes first, so that the two addresses of a failed dual-stack host are not tried in a row.
func (e *endpoint) order(found []netip.Addr) []netip.Addr {
	families := map[bool][]netip.Addr{}
	for _, each := range found {
		isPreferred := each.Unmap().Is4() == found[0].Unmap().Is4()
		families[isPreferred] = append(families[isPreferred], each.Unmap())
	}
	for isPreferred, family := range families {
		slices.SortFunc(family, netip.Addr.Compare)
		families[isPreferred] = rotated(slices.Compact(family), e.offset)
	}
	return slices.Concat(families[true], families[false])
}

// otherFamily returns the IPv4 counterpart of an IPv6 address or the reverse, or the zero address.
func (e *endpoint) otherFamily(address netip.Addr) netip.Addr {
	var same, other []netip.Addr
	for _, each := range slices.SortedFunc(slices.Values(e.known()), netip.Addr.Compare) {
		if each.Is4() == address.Is4() {
			same = append(same, each)
		} else {
			other = append(other, each)
		}
	}
	if len(other) == 0 {
		return netip.Addr{}
	}
	return other[max(0, slices.Index(same, address))%len(other)]
}

func rotated(list []netip.Addr, by int) []netip.Addr {
	return slices.Concat(list[by%len(list):], list[:by%len(list)])
}
