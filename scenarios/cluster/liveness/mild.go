package liveness

import (
	"time"

	"tribune/netmodel"
	"tribune/scenarios/spec"
	"tribune/scenarios/spec/clocks"
	"tribune/sim/nemesis"
	"tribune/sim/simnet"
)

const (
	// A clock with a rate in this range only stretches the limit.
	minRate, maxRate = 0.9, 1.1
	// maxDelay keeps the round trip that a fault adds far below a leader's lease, which is at least 500 ms.
	maxDelay = 50 * time.Millisecond
)

// A Tolerance tells which faults are mild. They leave their servers and links sound, as the equal settings of a scenario do.
type Tolerance struct {
	loss    float64       // what network.loss leaves of maxLoss
	delay   time.Duration // each way
	slowest float64       // the rate of the slowest clock without a fault

	padding int64 // see paddingBandwidth
	steady  Link  // the slowest one without a fault
}

// ToleranceOf returns the tolerance of a run.
func ToleranceOf(p *spec.Plan, model netmodel.Model) Tolerance {
	steadyLoss := min(p.Scenario.Network.Loss, maxLoss)
	pace := paceOf(p, model)
	// With slow links or disks, a fault may use only half of the room: elections begin to fail before it is used up.
	spareRoundTrip := max(min(pace.electionSlack, pace.stepSlack), 0) / 2
	return Tolerance{
		loss:    (maxLoss - steadyLoss) / (1 - steadyLoss),
		delay:   min(maxDelay, spareRoundTrip/2),
		slowest: 1 / p.Scenario.Latest(time.Second).Seconds(),
		padding: paddingBandwidth(p.Scenario),
		steady:  Link{Step: pace.step, Loss: p.Scenario.Network.Loss, Bandwidth: p.Scenario.Network.Bandwidth},
	}
}

// paddingBandwidth returns the bits per second that a sound link needs beyond minBandwidth, because of workload.value_size.
func paddingBandwidth(s spec.Scenario) int64 {
	const headroom = 10 // for a follower that catches up, and for watchers
	return int64(headroom * s.Workload.Rate * float64(8*s.Workload.ValueSize))
}

// allows reports whether a link with this harm is sound.
func (t Tolerance) allows(h simnet.Harm) bool {
	isWide := h.Bandwidth == 0 || h.Bandwidth >= minBandwidth+t.padding
	return h.Loss <= t.loss && h.Delay <= t.delay && isWide
}

// LinkTo returns the worst of the sound links from any of the senders to a server, with their mild faults.
func (t Tolerance) LinkTo(server string, senders []string, i simnet.Impairments) Link {
	worst := t.steady
	for _, sender := range senders {
		h := i.Harm(sender, server)
		if sender == server || !t.allows(h) {
			continue
		}
		worst.Step = max(worst.Step, t.steady.Step+2*h.Delay)
		worst.Loss = max(worst.Loss, t.steady.Loss+h.Loss)
		if h.Bandwidth > 0 && (worst.Bandwidth == 0 || h.Bandwidth < worst.Bandwidth) {
			worst.Bandwidth = h.Bandwidth
		}
	}
	return worst
}

// IsMild reports whether a fault is a mild drift or a mild loss. Several losses can add up to more; Links knows that.
func (t Tolerance) IsMild(f nemesis.FaultRecord) bool {
	if clocks.IsDrift(f) {
		rate := clocks.RateOf(f)
		return rate >= minRate && rate <= maxRate
	}
	return f.Kind == "loss" && f.Rate <= t.loss
}

// IsHarmless reports whether a fault, taken by itself, cannot keep its targets from joining a cluster or electing its leader.
func (t Tolerance) IsHarmless(f nemesis.FaultRecord) bool {
	switch f.Kind {
	case "loss":
		return t.allows(simnet.Harm{Loss: f.Rate, Delay: f.By})
	case "slow-link":
		return t.allows(simnet.Harm{Delay: f.By * 3 / 2}) // with its jitter
	case "throttle":
		return t.allows(simnet.Harm{Bandwidth: f.Bandwidth})
	case "disk-slow":
		return f.By*syncsPerElection <= 2*t.delay // an election gets no slower than by a mild round trip
	}
	leavesTimersAlone := f.Effects&^nemesis.SetsClock == 0 // timers follow the monotonic clock
	return leavesTimersAlone || t.IsMild(f)
}

// Slowdown returns the Strain.Slowdown that a fault causes.
func (t Tolerance) Slowdown(f nemesis.FaultRecord) float64 {
	if !clocks.IsDrift(f) || !t.IsMild(f) {
		return 0
	}
	return max(t.slowest/clocks.RateOf(f)-1, 0)
}

// Links returns the network in which only harm beyond the tolerance affects a link.
func (t Tolerance) Links(i simnet.Impairments) Network { return tolerantLinks{i, t} }

type tolerantLinks struct {
	impairments simnet.Impairments
	tolerance   Tolerance
}

func (l tolerantLinks) Affect(a, b string) bool   { return !l.tolerance.allows(l.impairments.Harm(a, b)) }
func (l tolerantLinks) Separate(a, b string) bool { return l.impairments.Separate(a, b) }

func (l tolerantLinks) Delay(a, b string) time.Duration {
	if h := l.impairments.Harm(a, b); l.tolerance.allows(h) {
		return h.Delay
	}
	return 0
}

// A Strain is what mild faults and earlier depositions add to the time that a sound majority needs.
type Strain struct {
	Slowdown    float64       // the share by which timers take longer than on the slowest clock without a fault
	Delay       time.Duration // of a message
	RaisedLimit time.Duration // for which the majority may wait for a leader outside it; see View
}

// strainOn returns the worst strain on some servers in any of the views.
func strainOn(servers []string, views []View) (worst Strain) {
	for _, v := range views {
		worst.Slowdown = max(worst.Slowdown, v.Slowdown)
		if v.ledFromOutside(servers) {
			worst.RaisedLimit = max(worst.RaisedLimit, v.RaisedLimit)
		}
		for i, a := range servers {
			for _, b := range servers[:i] {
				worst.Delay = max(worst.Delay, v.Network.Delay(a, b))
			}
		}
	}
	return worst
}
