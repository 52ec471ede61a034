package agent

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
)

// A simulated machine has no further addresses on its loopback interface, so these hosts are tested without an agent.
func TestConsulCandidatesOnLoopback(t *testing.T) {
	parse := func(list string) (addrs []netip.Addr) {
		for text := range strings.FieldsSeq(list) {
			addrs = append(addrs, netip.MustParseAddr(text))
		}
		return addrs
	}
	for _, c := range []struct {
		eth0, lo string
		ipv6     bool
		want     string
	}{
		{"10.0.0.5", "10.9.9.9", false, "[10.0.0.5]"},
		{"10.0.0.5 203.0.113.5", "10.9.9.8 10.9.9.9", false, "[10.0.0.5]"},
		{"203.0.113.5", "10.9.9.8 10.9.9.9", false, "[]"},
		{"10.0.0.5", "10.0.0.5", false, "[10.0.0.5]"},
		{"10.0.0.5 172.17.0.1", "10.0.0.5", false, "[172.17.0.1 10.0.0.5]"},
		{"3fff::5", "3fff::9", true, "[3fff::5 3fff::9]"},
	} {
		found := slices.Concat(parse(c.eth0), parse(c.lo))
		if got := fmt.Sprint(consulCandidates(found, parse(c.lo), c.ipv6)); got != c.want {
			t.Errorf("consulCandidates() with %s on eth0 and %s on lo = %s, want %s", c.eth0, c.lo, got, c.want)
		}
	}
}
