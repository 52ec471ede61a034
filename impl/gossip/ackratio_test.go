package gossip_test

import (
	"bytes"
	"log/slog"
	"net/netip"
	"strings"
	"testing"
	"time"

	"tribune/harness/lab"
	"tribune/impl/gossip"
	"tribune/internal/testenv"
	"tribune/netmodel"
	"tribune/sim/simnet"
)

func TestLongWarnsOfUnacknowledgedProbes(t *testing.T) {
	testenv.Long(t)
	for _, c := range []struct {
		name    string
		members int
		loss    float64
		warns   bool
	}{{"alone", 1, 0, false}, {"no loss", 4, 0, false}, {"low loss", 4, .1, false}, {"high loss", 4, .5, true}} {
		t.Run(c.name, func(t *testing.T) {
			lab.Test(t, func(t *testing.T, l *lab.Lab) {
				var logged bytes.Buffer // the first member's log
				var pools []*gossip.Pool
				l.Net().Add(simnet.Lose("loss", simnet.Of(simnet.UDP, nil), netmodel.Bernoulli(c.loss)))
				for i := 1; i <= c.members; i++ {
					addrPort := netip.AddrPortFrom(addr(i), 8301)
					l.Machine(name(i), addr(i).String()).Enter()
					log := slog.New(slog.DiscardHandler)
					if i == 1 {
						log = slog.New(slog.NewTextHandler(&logged, nil))
					}
					p, err := gossip.Start(t.Context(), gossip.Config{
						Name: name(i), Bind: addrPort.String(), Advertise: addrPort, Logger: log,
					})
					if err != nil {
						t.Fatal(err)
					}
					pools = append(pools, p)
					if i > 1 {
						if _, err := p.Join(t.Context(), []string{addr(1).String()}); err != nil {
							t.Fatal(err)
						}
					}
				}
				time.Sleep(5 * time.Minute)
				for _, p := range pools {
					if err := p.Close(); err != nil {
						t.Error(err)
					}
				}
				time.Sleep(time.Minute)
				if got := strings.Contains(logged.String(), "few gossip probes"); got != c.warns {
					t.Errorf("warning about unacknowledged probes logged = %t, want %t\n%s",
						got, c.warns, logged.String())
				}
			})
		})
	}
}
