package quorate

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net"
	"net/netip"
	"os"
	"regexp"
	"strconv"
	"strings"
)

const hostLabel = `[\w[:^ascii:]]([\w[:^ascii:]-]*[\w[:^ascii:]])?`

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
}

// InstanceFromEnv reads QUORATE_SERVICE (by default, service), QUORATE_ADDRESS, PORT, QUORATE_ZONE and QUORATE_VERSION.
func InstanceFromEnv(service string) Instance {
	port, _ := strconv.Atoi(cmp.Or(os.Getenv("PORT"), "8080")) // Register rejects the resulting 0.
	i := Instance{Port: port, Zone: os.Getenv("QUORATE_ZONE"), Version: os.Getenv("QUORATE_VERSION")}
	i.Service = cmp.Or(os.Getenv("QUORATE_SERVICE"), service)
	i.Address = cmp.Or(os.Getenv("QUORATE_ADDRESS"), "127.0.0.1")
	return i.withID()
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
