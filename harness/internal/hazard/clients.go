package hazard

import (
	"math/rand/v2"

	"tribune/sim/nemesis"
)

// RandomClient is the target of a fault that stands for one of the clients, chosen anew for each injection.
const RandomClient = "random-client"

// IsClientFault reports whether a fault affects a client.
func IsClientFault(f nemesis.Fault) bool { return f.Target == RandomClient }

// clientFault returns a fault that slows, pauses or cuts off a client from time to time.
func (g Generator) clientFault(r *rand.Rand) (nemesis.Fault, bool) {
	f, ok := g.periodic(r, "pause", "pause", "partition", "slow-link", "throttle")
	f.Target = RandomClient
	if f.Kind == "partition" && f.Shape != "one-way" {
		f.Shape = "isolate"
	}
	f.For.Duration = nemesis.LogUniform(r, g.End/30, g.End/3) // long enough for a lease to expire, or a stream to back up
	f.Every.Duration = max(f.Every.Duration, 2*f.For.Duration)
	return f, ok
}
