package quorate

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/netip"
	"os"
	"regexp"
	"strconv"
	"strings"
	"time"
)

const hostLabel = `[\w[:^ascii:]]([\w[:^ascii:]-]*[\w[:^ascii:]])?`

// lookupWait is how long a start waits for DNS to find the route to the cluster.
const lookupWait = 2 * time.Second

var (
	invalidInID = regexp.MustCompile(`[^A-Za-z0-9.]+`)
	hostName    = regexp.MustCompile(`^` + hostLabel + `(\.` + hostLabel + `)*$`)
	bracketed   = regexp.MustCompile(`^\[(.*:.*)\]$`)
)

// Instance is an instance of a service.
type Instance struct {
	Service  string            `json:"-"`            // "namespace/name"
	ID       string            `json:"id,omitempty"` // The default is made of the address and port.
	Address  string            `json:"address"`
	Port     int               `json:"port"`
	Zone     string            `json:"zone,omitempty"`
	Version  string            `json:"version,omitempty"`
	Weight   int               `json:"weight,omitempty"` // 0 means 100. To stop an instance's traffic, drain it.
	Metadata map[string]string `json:"metadata,omitempty"`

	// defaultAddress is the Address until the endpoints are known. Unlike an explicit 127.0.0.1, the client replaces it.
	defaultAddress string
}

// InstanceFromEnv reads QUORATE_SERVICE (by default, service), QUORATE_ADDRESS, PORT, QUORATE_ZONE and QUORATE_VERSION.
// The default address is this host's on the route to QUORATE_ENDPOINTS, or a wildcard if that route is unknown.
func InstanceFromEnv(service string) Instance {
	port, _ := strconv.Atoi(cmp.Or(os.Getenv("PORT"), "8080")) // Register rejects the resulting 0.
	i := Instance{Port: port, Zone: os.Getenv("QUORATE_ZONE"), Version: os.Getenv("QUORATE_VERSION")}
	i.Service = cmp.Or(os.Getenv("QUORATE_SERVICE"), service)
	if i.Address = os.Getenv("QUORATE_ADDRESS"); i.Address == "" {
		i.Address, i.defaultAddress = "127.0.0.1", "127.0.0.1"
	}
	if endpoints := os.Getenv("QUORATE_ENDPOINTS"); endpoints != "" {
		return i.locate(strings.Split(endpoints, ","))
	}
	return i.withID()
}

// locate fills in a default address and ID, and makes the ID of a wildcard unique. A wildcard stays, because servers
// listen on it. The registration replaces it.
func (i Instance) locate(endpoints []string) Instance {
	i = i.withID()
	hasDefaultID := i.ID == Instance{Address: i.Address, Port: i.Port}.withID().ID
	isDefault := i.defaultAddress != "" && i.Address == i.defaultAddress
	if !isDefault && !(hasDefaultID && ipOf(i.Address).IsUnspecified()) {
		return i
	}
	ctx, cancel := context.WithTimeout(context.Background(), lookupWait)
	defer cancel()
	route := routeAddress(ctx, endpoints)
	host, wildcard := route, "0.0.0.0"
	if host == "" {
		// The ID should not depend on whether DNS works, because programs name their cache files after it.
		name, _ := os.Hostname()
		host = cmp.Or(likelyAddress(), name)
	}
	if ipOf(host).Is6() {
		wildcard = "::"
	}
	if isDefault {
		i.Address, i.defaultAddress = cmp.Or(route, wildcard), ""
	}
	if hasDefaultID {
		i.ID = Instance{Address: host, Port: i.Port}.withID().ID
	}
	return i
}

// Authority returns the host:port for a URL.
func (i Instance) Authority() string {
	return net.JoinHostPort(bracketed.ReplaceAllString(i.Address, "$1"), strconv.Itoa(i.Port))
}

func (i Instance) withID() Instance {
	i.ID = cmp.Or(i.ID, strings.Trim(invalidInID.ReplaceAllString(i.Authority(), "-"), "-"))
	return i
}

// consumer returns the identity in canary releases.
func (i Instance) consumer() string {
	if i.Service == "" {
		host, _ := os.Hostname()
		return cmp.Or(os.Getenv("QUORATE_CONSUMER"), fmt.Sprintf("%s-%d", host, os.Getpid()))
	}
	identity, _ := json.Marshal(object{"service": i.Service, "instance": i.ID, "zone": i.Zone, "version": i.Version})
	return string(identity)
}

// isValidAddress returns true for a host name or an IP address, and false for a URL or a host with a port, for example.
func isValidAddress(address string) bool {
	host := strings.TrimSuffix(bracketed.ReplaceAllString(address, "$1"), ".")
	if _, err := netip.ParseAddr(host); err == nil {
		return true
	}
	return strings.Trim(host, "0123456789.") != "" && hostName.MatchString(host)
}

// ipOf returns the zero address for a name.
func ipOf(address string) netip.Addr {
	ip, _ := netip.ParseAddr(strings.TrimSuffix(bracketed.ReplaceAllString(address, "$1"), "."))
	return ip.Unmap()
}

// isLoopback returns true for a loopback address, and for localhost and the names below it.
func isLoopback(address string) bool {
	return ipOf(address).IsLoopback() || strings.HasSuffix("."+strings.ToLower(strings.TrimSuffix(address, ".")), ".localhost")
}

func checkName(name string) error {
	if !strings.Contains(name, "/") || len(name) > 1024 {
		return fmt.Errorf(`%.100q must have the form "namespace/name"`, name)
	}
	return nil
}
