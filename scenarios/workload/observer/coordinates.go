package observer

import (
	"slices"
	"time"

	"tribune/impl/api"
	"tribune/impl/fsm/coordinate"
	"tribune/linearizability/spread"
	"tribune/scenarios/workload/meter"
	"tribune/sim"
	"tribune/sim/simnet"
)

const (
	// maxPairs is the size of the random sample of pairs by which the coordinates of a large cluster are judged.
	maxPairs = 500
	// roundTrips is the number of draws from a link's model that give its median, to about 1 % on a LAN.
	roundTrips = 1001
	// probeSize is about the size in bytes of a ping or an ack, with headers.
	probeSize = 150
)

// A pair is two members.
type pair struct {
	a, b int

	rtt       time.Duration // the median round-trip time under these delays; 0 until it is needed
	out, back simnet.Delays
}

func (o *Observer) choosePairs() []pair {
	var all []pair
	for a := range o.names {
		for b := range a {
			all = append(all, pair{a: a, b: b})
		}
	}
	random := sim.Stream(o.cluster.Plan.Seed, "observer")
	random.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	return slices.Clone(all[:min(len(all), maxPairs)])
}

// medianRoundTrip returns the median round-trip time of a pair, with the faults that delay its probes now.
func (o *Observer) medianRoundTrip(p *pair) time.Duration {
	network := o.cluster.World.Net()
	a, b := o.names[p.a], o.names[p.b]
	out := network.Delays(simnet.Packet{From: a, To: b, Protocol: simnet.UDP, Size: probeSize})
	back := network.Delays(simnet.Packet{From: b, To: a, Protocol: simnet.UDP, Size: probeSize})
	if p.rtt > 0 && out.Equal(p.out) && back.Equal(p.back) {
		return p.rtt
	}

	random := sim.Stream(o.cluster.Plan.Seed, "observer "+a+" "+b)
	linkOut := network.Model().Link(a, b).Latency
	linkBack := network.Model().Link(b, a).Latency
	times := make([]time.Duration, roundTrips)
	for i := range times {
		times[i] = linkOut.Draw(random) + out.Draw(random) + linkBack.Draw(random) + back.Draw(random)
	}
	p.out, p.back = out, back
	p.rtt = spread.Of(times).P50
	return p.rtt
}

// readCoordinates compares the coordinates of the running agents with the truth. A pair that is cut off has
// no round-trip time.
func (o *Observer) readCoordinates() {
	coordinates := make([][]api.NodeCoordinate, len(o.names))
	for member, name := range o.names {
		a := o.cluster.Process(name)
		if a == nil || !o.running(name) {
			continue
		}
		if c := a.Coordinate(); c != nil {
			coordinates[member] = []api.NodeCoordinate{{Coord: c}}
		}
	}
	var estimates []meter.Estimate
	for i, p := range o.pairs {
		predicted := coordinate.Distance(coordinates[p.a], coordinates[p.b])
		if predicted == coordinate.Unknown || o.cuts.Separate(o.names[p.a], o.names[p.b]) {
			continue
		}
		if rtt := o.medianRoundTrip(&o.pairs[i]); rtt > 0 {
			estimates = append(estimates, meter.Estimate{Member: p.a, Predicted: predicted, True: rtt})
		}
	}
	o.Meter.SetEstimates(o.cluster.World.Now(), estimates)
}
