package evaluate

import (
	"context"
	"log/slog"
	"math"
	"net/netip"
	"strconv"
	"time"

	"github.com/hashicorp/serf/coordinate"

	"tribune/impl/gossip"
	"tribune/impl/host"
	"tribune/netmodel"
	"tribune/sim"
)

// live returns a case that runs the agent's gossip package on a measured network, one member per host, and measures
// the relative error of the round-trip times that the coordinates predict. Unlike [trial], it covers memberlist's
// probes and the wire format.
func live(network string, duration time.Duration) Case {
	truth, err := netmodel.Measured(network)
	if err != nil {
		panic(err) // the data is embedded
	}
	run := func(w *sim.World) (Series, error) {
		pools := make([]*gossip.Pool, len(truth.Seconds))
		address := func(i int) netip.AddrPort {
			return netip.AddrPortFrom(netip.AddrFrom4([4]byte{10, 3, 0, byte(i + 1)}), gossipPort)
		}
		for i := range pools {
			name := "m" + strconv.Itoa(i+1)
			n := w.AddNode(sim.NodeConfig{Name: name, Addrs: []netip.Addr{address(i).Addr()}})
			ready := make(chan error, 1)
			n.Start(func(ctx context.Context, _ host.Host, log *slog.Logger) error {
				p, err := gossip.Start(ctx, gossip.Config{
					Name: name, Bind: address(i).String(), Advertise: address(i), Logger: log,
				})
				if err == nil && i > 0 {
					_, err = p.Join(ctx, []string{address(0).String()})
				}
				pools[i] = p
				ready <- err
				<-ctx.Done()
				return err
			})
			if err := <-ready; err != nil {
				return nil, err
			}
		}
		time.Sleep(duration)
		var errs []float64
		for i, row := range truth.Seconds {
			for j := range i {
				a, b := (*coordinate.Coordinate)(pools[i].Coordinate()), (*coordinate.Coordinate)(pools[j].Coordinate())
				errs = append(errs, math.Abs(a.DistanceTo(b).Seconds()-row[j])/row[j])
			}
		}
		return Series{"median": {quantileOf(.5, errs)}, "p90": {quantileOf(.9, errs)}}, nil
	}
	return Case{Name: "live " + network, Model: truth, Run: run}
}
