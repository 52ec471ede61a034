package observer

import (
	"math/rand/v2"
	"time"

	"tribune/impl/api"
	"tribune/impl/coordinate"
	"tribune/linearizability/spread"
	"tribune/scenarios/internal/meter"
	"tribune/sim"
)

const (
	// maxPairs is the size of the random sample of pairs by which the coordinates of a large cluster are judged.
	maxPairs = 500
	// roundTrips is the number of draws from a link's model that give its median, to about 1 % on a LAN.
	roundTrips = 1001
)

// A pair is two members, with the median round-trip time of their link without faults.
type pair struct {
	a, b int
	rtt  time.Duration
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
	var chosen []pair
	for _, p := range all[:min(len(all), maxPairs)] {
		p.rtt = o.medianRoundTrip(o.names[p.a], o.names[p.b], random)
		if p.rtt > 0 {
			chosen = append(chosen, p)
		}
	}
	return chosen
}

func (o *Observer) medianRoundTrip(a, b string, random *rand.Rand) time.Duration {
	model := o.cluster.World.Net().Model()
	out := model.Link(a, b).Latency
	back := model.Link(b, a).Latency
	times := make([]time.Duration, roundTrips)
	for i := range times {
		times[i] = out.Draw(random) + back.Draw(random)
	}
	return spread.Of(times).P50
}

// readCoordinates compares the coordinates of the running agents of the current release with the truth.
func (o *Observer) readCoordinates() {
	coordinates := make([][]api.NodeCoordinate, len(o.names))
	for member, name := range o.names {
		a := o.cluster.Agent(name)
		if a == nil || !o.running(name) {
			continue
		}
		if c := a.Coordinate(); c != nil {
			coordinates[member] = []api.NodeCoordinate{{Coord: c}}
		}
	}
	var estimates []meter.Estimate
	for _, p := range o.pairs {
		if predicted := coordinate.Distance(coordinates[p.a], coordinates[p.b]); predicted != coordinate.Unknown {
			estimates = append(estimates, meter.Estimate{Member: p.a, Predicted: predicted, True: p.rtt})
		}
	}
	o.Meter.SetEstimates(o.cluster.World.Now(), estimates)
}
