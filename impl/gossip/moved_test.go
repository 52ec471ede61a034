package gossip_test

import (
	"log/slog"
	"net/netip"
	"testing"
	"time"

	"tribune/impl/gossip"
)

func TestRestartWithNewAddress(t *testing.T) {
	for _, tt := range []struct {
		name, id   string
		down, wait time.Duration
		want       netip.Addr
	}{
		{"before the failure is detected", "3", 0, 12 * time.Second, addr(9)},
		{"after the failure is detected", "3", 12 * time.Second, 2 * time.Second, addr(9)},
		{"another ID before reclaimAfter", "other", 12 * time.Second, 10 * time.Second, addr(3)},
		{"another ID after reclaimAfter", "other", 45 * time.Second, 2 * time.Second, addr(9)},
	} {
		t.Run(tt.name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				w.startJoined(3)
				time.Sleep(time.Minute)
				w.close(3)
				time.Sleep(tt.down)
				w.machine(9).Enter()
				addrPort := netip.AddrPortFrom(addr(9), 8301)
				p, err := gossip.Start(w.Context(), gossip.Config{
					Name: name(3), Bind: addrPort.String(), Advertise: addrPort,
					Tags:   gossip.Tags("dc1", tt.id, "", addrPort, "8300"),
					Logger: slog.New(slog.DiscardHandler),
				})
				if err != nil {
					w.Fatal(err)
				}
				w.pools[9] = p
				w.join(9, 1)
				time.Sleep(tt.wait)
				for i := 1; i <= 2; i++ {
					m := w.pool(i).Members()[2]
					if m.Addr != tt.want.String() || (m.Status == gossip.StatusAlive) != (tt.want == addr(9)) {
						w.Errorf("after %v, %s lists %s at %s with status %d, want address %s and alive = %t",
							tt.wait, name(i), m.Name, m.Addr, m.Status, tt.want, tt.want == addr(9))
					}
				}
			})
		})
	}
}
