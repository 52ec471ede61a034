package gossip_test

import (
	"fmt"
	"io"
	"log"
	"log/slog"
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/hashicorp/memberlist"
	"github.com/hashicorp/serf/serf"

	"tribune/harness/lab"
	"tribune/impl/gossip"
)

// startSerfMember starts a plain serf member, which computes its coordinate with serf's coordinate.Client.
func startSerfMember(t *testing.T, name string, transport memberlist.NodeAwareTransport) *serf.Serf {
	t.Helper()
	c := serf.DefaultConfig()
	c.NodeName = name
	c.Logger = log.New(io.Discard, "", 0)
	c.MemberlistConfig = memberlist.DefaultLANConfig()
	c.MemberlistConfig.Logger = c.Logger
	c.MemberlistConfig.Transport = transport
	s, err := serf.Create(c)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestCoordinatesWithSerfMembers(t *testing.T) {
	const numSerf, numTribune = 3, 3
	lab.Test(t, func(t *testing.T, l *lab.Lab) {
		machine := func(i int) { l.Machine(name(i), addr(i).String()).Enter() }
		var members []*serf.Serf
		for i := 1; i <= numSerf; i++ {
			machine(i)
			addrPort := netip.AddrPortFrom(addr(i), 8301)
			transport, err := gossip.Listen(t.Context(), addrPort.String(), addrPort)
			if err != nil {
				t.Fatal(err)
			}
			s := startSerfMember(t, name(i), transport)
			members = append(members, s)
		}
		var pools []*gossip.Pool
		for i := numSerf + 1; i <= numSerf+numTribune; i++ {
			addrPort := netip.AddrPortFrom(addr(i), 8301)
			machine(i)
			p, err := gossip.Start(t.Context(), gossip.Config{
				Name: name(i), Bind: addrPort.String(), Advertise: addrPort,
				Logger: slog.New(slog.DiscardHandler),
			})
			if err != nil {
				t.Fatal(err)
			}
			pools = append(pools, p)
			if _, err := p.Join(t.Context(), []string{addr(1).String()}); err != nil {
				t.Fatal(err)
			}
		}
		for _, s := range members[1:] {
			if _, err := s.Join([]string{fmt.Sprintf("%s:8301", addr(1))}, true); err != nil {
				t.Fatal(err)
			}
		}
		time.Sleep(time.Minute)
		for i, s := range members {
			for k := 1; k <= numSerf+numTribune; k++ {
				c, ok := s.GetCachedCoordinate(name(k))
				if !ok {
					t.Errorf("member %d: GetCachedCoordinate(%s) found nothing, want a coordinate", i+1, name(k))
				} else if slices.Max(c.Vec) == 0 && slices.Min(c.Vec) == 0 {
					t.Errorf("member %d: GetCachedCoordinate(%s) is the origin, want an updated coordinate", i+1, name(k))
				}
			}
		}
		for _, p := range pools {
			if got := p.Stats()["coordinate_resets"]; got != "0" {
				t.Errorf("coordinate_resets = %q, want 0", got)
			}
			if err := p.Close(); err != nil {
				t.Error(err)
			}
		}
		for _, s := range members {
			if err := s.Shutdown(); err != nil {
				t.Error(err)
			}
		}
		time.Sleep(time.Minute) // memberlist does not wait for pending probes
	})
}
