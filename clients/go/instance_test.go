package quorate

import (
	"strings"
	"testing"
)

func TestOnlyHostNamesAndIPAddressesAreValid(t *testing.T) {
	for want, addresses := range map[bool]string{
		true: `10.0.0.5 localhost web-1.prod.svc. my_host münchen.example
			::1 [::1] 2001:DB8::80 ::ffff:10.0.0.5 fe80::1%eth0`,
		false: `http://10.0.0.5 10.0.0.5:8080 web:80 [::1]:80 http://[::1] 10.0.0.5:80:80 :80
			web/api 10.0.0.0/8 me@web 10.0.0.256 8080 a..b -web [web] $HOST`,
	} {
		for _, address := range strings.Fields(addresses) {
			if got := isValidAddress(address); got != want {
				t.Errorf("isValidAddress(%q) = %v", address, got)
			}
		}
	}
}

func TestAnIPv6AddressGetsOnePairOfBrackets(t *testing.T) {
	for _, address := range []string{"::1", "[::1]"} {
		if got := (Instance{Address: address, Port: 80}).Authority(); got != "[::1]:80" {
			t.Errorf("the authority of %q is %q", address, got)
		}
	}
}

func TestWildcardAndLoopbackAddressesAreRecognized(t *testing.T) {
	for want, addresses := range map[[2]bool]string{
		{true, false}:  `0.0.0.0 :: [::] 0:0:0:0:0:0:0:0 ::ffff:0.0.0.0`,
		{false, true}:  `127.0.0.1 127.8.9.1 ::1 [::1] ::ffff:127.0.0.1 localhost LocalHost. web.localhost`,
		{false, false}: `10.0.0.0 fd77::1 127.example.com notlocalhost localhost.example.com`,
	} {
		for _, address := range strings.Fields(addresses) {
			if got := [2]bool{ipOf(address).IsUnspecified(), isLoopback(address)}; got != want {
				t.Errorf("%q: got %v", address, got)
			}
		}
	}
}
