package evaluate

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"slices"
	"time"

	"github.com/hashicorp/serf/coordinate"

	"tribune/impl/agent"
	"tribune/impl/api"
	"tribune/impl/config"
	"tribune/impl/gossip"
	"tribune/impl/gossip/position"
	"tribune/impl/host"
	"tribune/impl/server"
	"tribune/netmodel"
	"tribune/sim"
	"tribune/sim/simnet"
)

const (
	datacenters          = 6
	serversPerDatacenter = 3
	wanProbeInterval     = 5 * time.Second // memberlist's probe interval in a WAN pool
)

// wanMinutes returns the times in minutes at which the nearest datacenter is chosen by coordinates.
func wanMinutes() []float64 { return []float64{1, 2, 5, 10, 15, 30, 60} }

// placement puts datacenters into random regions of a cloud. Server i is in datacenter i/serversPerDatacenter.
type placement struct {
	rtt     [][]float64 // round-trip times between all regions, in seconds
	regions []int       // the region of each datacenter
}

func randomPlacement(w *sim.World, rtt [][]float64) placement {
	return placement{rtt, w.Stream("regions").Perm(len(rtt))[:datacenters]}
}

func (p placement) roundTrip(a, b int) float64 { return p.rtt[p.regions[a]][p.regions[b]] }

// nearest returns the datacenter, other than home, with the smallest distance.
func nearest(home int, distance func(dc int) float64) int {
	best := (home + 1) % datacenters
	for dc := range datacenters {
		if dc != home && distance(dc) < distance(best) {
			best = dc
		}
	}
	return best
}

// accuracy returns the fraction of servers for which pick names the truly nearest datacenter.
func (p placement) accuracy(pick func(server int) int) float64 {
	correct := 0.0
	for i := range datacenters * serversPerDatacenter {
		home := i / serversPerDatacenter
		if pick(i) == nearest(home, func(dc int) float64 { return p.roundTrip(home, dc) }) {
			correct++
		}
	}
	return correct / (datacenters * serversPerDatacenter)
}

// pickByCoordinates feeds the same probes to serf's and Tribune's network coordinates, and measures over time the
// fraction of servers whose coordinates identify the nearest datacenter. As in Consul, the distance of a datacenter is
// the median over its servers.
func pickByCoordinates(w *sim.World, cloud string) (Series, error) {
	p := randomPlacement(w, measuredRTTs(cloud))
	t := trial{malicious: noMembers, jitter: clusterJitter}
	var serf, tribune []estimator
	for i := range datacenters * serversPerDatacenter {
		row := make([]float64, datacenters*serversPerDatacenter)
		for j := range row {
			row[j] = p.roundTrip(i/serversPerDatacenter, j/serversPerDatacenter)
		}
		t.truth = append(t.truth, row)
		a, errSerf := coordinate.NewClient(coordinate.DefaultConfig())
		b, errTribune := position.NewClient()
		if err := errors.Join(errSerf, errTribune); err != nil {
			return nil, err
		}
		serf, tribune = append(serf, serfEstimator{a}), append(tribune, b)
	}
	seed := w.Stream("probes").Uint64()
	accuracyOverTime := func(estimators []estimator) (fractions []float64) {
		r, elapsed := sim.Stream(seed, "probes"), time.Duration(0)
		for _, minute := range wanMinutes() {
			for ; elapsed.Minutes() < minute; elapsed += wanProbeInterval {
				t.probe(r, estimators)
			}
			fractions = append(fractions, p.accuracy(func(i int) int {
				return nearest(i/serversPerDatacenter, func(dc int) float64 {
					var rtts []float64
					for _, other := range estimators[dc*serversPerDatacenter:][:serversPerDatacenter] {
						rtts = append(rtts, estimators[i].Coordinate().DistanceTo(other.Coordinate()).Seconds())
					}
					slices.Sort(rtts)
					return rtts[serversPerDatacenter/2]
				})
			}))
		}
		return fractions
	}
	return Series{"serf": accuracyOverTime(serf), "tribune": accuracyOverTime(tribune)}, nil
}

// federation is a group of datacenters of real agents.
type federation struct {
	world   *sim.World
	names   []string
	servers []*server.Server
}

// start starts a server. Its name ends in its region's number, from which netmodel's latency matrix places it.
func (f *federation) start(i, region int) error {
	c := config.Default()
	c.NodeName = fmt.Sprintf("s%d-r%d", i, region+1)
	c.Datacenter, c.DataDir, c.Server = fmt.Sprint(i/serversPerDatacenter), "/data", true
	c.BootstrapExpect = serversPerDatacenter
	f.names = append(f.names, c.NodeName)
	c.Join.Retry = []string{f.names[i-i%serversPerDatacenter]}
	ready := make(chan error, 1)
	node := f.world.AddNode(sim.NodeConfig{Name: c.NodeName, Addrs: []netip.Addr{serverAddress(i)}})
	node.Start(func(ctx context.Context, _ host.Host, log *slog.Logger) error {
		a, err := agent.New(ctx, c, log)
		if err != nil {
			ready <- err
			return err
		}
		f.servers = append(f.servers, a.Server())
		ready <- nil
		return a.Run(ctx)
	})
	return <-ready
}

// awaitAgreement waits until each of the servers sees len(servers) live WAN members, and returns the elapsed seconds.
func (f *federation) awaitAgreement(servers []*server.Server) (float64, error) {
	const limit = 10 * time.Minute
	start := f.world.Now()
	disagrees := func(s *server.Server) bool {
		alive := slices.DeleteFunc(s.MembersWAN(), func(m api.Member) bool { return m.Status != gossip.StatusAlive })
		return len(alive) != len(servers)
	}
	for slices.ContainsFunc(servers, disagrees) {
		if f.world.Now()-start > limit {
			return 0, fmt.Errorf("%d servers did not agree on their WAN pool within %v", len(servers), limit)
		}
		time.Sleep(100 * time.Millisecond)
	}
	return (f.world.Now() - start).Seconds(), nil
}

// convergence joins datacenters, partitions one and heals the partition, and measures how long the WAN pool takes to
// agree. The series "picked" is the fraction of servers that list the nearest other datacenter first, 10 s after
// the pool has first agreed.
func convergence(w *sim.World, rtt [][]float64) (Series, error) {
	p, f := randomPlacement(w, rtt), &federation{world: w}
	for i := range datacenters * serversPerDatacenter {
		if err := f.start(i, p.regions[i/serversPerDatacenter]); err != nil {
			return nil, err
		}
	}
	time.Sleep(15 * time.Second)
	for i := serversPerDatacenter; i < len(f.servers); i += serversPerDatacenter {
		w.Node(f.names[i]).Go(func() {
			_, _ = f.servers[i].JoinWAN(context.Background(), f.names[:1]) // awaitAgreement reports a failure
		})
	}
	joinSeconds, err := f.awaitAgreement(f.servers)
	if err != nil {
		return nil, err
	}
	time.Sleep(10 * time.Second)
	accuracy := p.accuracy(func(i int) int { return int(f.servers[i].Datacenters()[1][0] - '0') })
	heal := w.Net().Add(simnet.Block("cut", simnet.Between(f.names[:serversPerDatacenter], f.names[serversPerDatacenter:])))
	cutSeconds, errCut := f.awaitAgreement(f.servers[serversPerDatacenter:])
	heal()
	healSeconds, errHeal := f.awaitAgreement(f.servers)
	series := Series{"join": {joinSeconds}, "cut": {cutSeconds}, "heal": {healSeconds}, "picked": {accuracy}}
	return series, errors.Join(errCut, errHeal)
}

func wanCases(quick bool) (cases []Case) {
	placements, runs := 100, 10
	if quick {
		placements, runs = 10, 1
	}
	for _, cloud := range []string{"aws", "gcp"} {
		cases = append(cases, Case{
			Name: cloud, Seeds: placements, Usual: 100 * time.Millisecond,
			Run: func(w *sim.World) (Series, error) { return pickByCoordinates(w, cloud) },
		})
	}
	model, err := netmodel.Named("geo:aws")
	if err != nil {
		panic(err) // the data is embedded
	}
	return append(cases, Case{
		Name: "agents", Seeds: runs, Model: model, Usual: 3 * time.Second,
		Run: func(w *sim.World) (Series, error) { return convergence(w, measuredRTTs("aws")) },
	})
}
