package simnet

import (
	"slices"
	"time"

	"tribune/netmodel"
)

// Harm is the size of what rules do to the TCP packets of a link. The zero value is none. Copies do no harm, since TCP drops them.
type Harm struct {
	Loss      float64       // the probability for each packet; 1 if a rule may drop all packets that a stream needs
	Delay     time.Duration // the added latency, which few packets exceed
	Bandwidth int64         // in bits per second; 0 is unlimited
}

// plus returns the harm to a packet that suffers both.
func (h Harm) plus(other Harm) Harm {
	return Harm{
		Loss:      h.Loss + other.Loss*(1-h.Loss),
		Delay:     h.Delay + other.Delay,
		Bandwidth: narrower(h.Bandwidth, other.Bandwidth),
	}
}

// worst returns the worse value of each field.
func (h Harm) worst(other Harm) Harm {
	return Harm{
		Loss:      max(h.Loss, other.Loss),
		Delay:     max(h.Delay, other.Delay),
		Bandwidth: narrower(h.Bandwidth, other.Bandwidth),
	}
}

func narrower(a, b int64) int64 {
	if a == 0 || b == 0 {
		return max(a, b)
	}
	return min(a, b)
}

func constant(h Harm) func() Harm { return func() Harm { return h } }

// longDelay returns about the 90th percentile of a distribution. It uses no random numbers of the run.
func longDelay(d netmodel.Dist) time.Duration {
	random := generator(0, "long delay")
	delays := make([]time.Duration, 100)
	for i := range delays {
		delays[i] = d.Draw(random)
	}
	slices.Sort(delays)
	return delays[len(delays)*9/10]
}

// Harm returns the size of the impairments between two hosts, in the worse direction.
func (i Impairments) Harm(a, b string) Harm {
	if a == b {
		return Harm{}
	}
	return i.harmOneWay(a, b).worst(i.harmOneWay(b, a))
}

func (i Impairments) harmOneWay(from, to string) (sum Harm) {
	unbounded := Harm{Loss: 1}
	if i.streams[[2]string{from, to}] {
		return unbounded
	}
	p := Packet{From: from, To: to, Protocol: TCP}
	for _, r := range i.rules {
		if !r.matchesInAnyFlow(&p) {
			continue
		}
		if r.harm == nil {
			return unbounded
		}
		sum = sum.plus(r.harm())
	}
	return sum
}
