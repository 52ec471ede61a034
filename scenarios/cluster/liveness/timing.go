package liveness

import (
	"slices"
	"time"

	"tribune/netmodel"
	"tribune/scenarios/spec"
	"tribune/sim"
)

// MoveTime is how long a server at a new address is part of no period. The others must take it for a copy of that server until
// gossip has found the old address dead.
const MoveTime = 20 * time.Second

const (
	// reconnectTime is how long a new majority may need for its connections. raft gives up a request that was sent into a
	// partition after 10 s, and TCP backs off meanwhile.
	reconnectTime = 10 * time.Second
	// rejoinTime is how long a client agent that was away may need to find the servers: the interval at which gossip
	// tries failed members, and that of retry_join.
	rejoinTime = 30 * time.Second

	// On a network that is always worse than this, TCP's retransmissions and queues leave no bound on a message.
	maxLoss      = 0.02
	minBandwidth = 1_000_000 // bits per second

	// A step is a round trip and a sync.
	electionSteps = 8
	writeSteps    = 4

	// A candidate and then its voter each store a term and a vote, with a sync of the file and of its directory.
	syncsPerElection = 10
)

// Timing has the two parts of the limit on a wait.
type Timing struct {
	Election time.Duration // until a majority has a leader, and the agents know it
	Write    time.Duration // from then on, for one write; a read needs no more
}

// Limit returns the longest wait that is never a miss.
func (t Timing) Limit() time.Duration { return t.Election + t.Write }

// under returns the timing under a strain.
func (t Timing) under(s Strain) Timing {
	stretch := func(d, steps time.Duration) time.Duration {
		return d + time.Duration(s.Slowdown*float64(d)) + steps*2*s.Delay
	}
	return Timing{Election: stretch(t.Election+s.RaisedLimit, electionSteps), Write: stretch(t.Write, writeSteps)}
}

// TimingOf returns the timing of a run, or else the reason why the run promises no progress.
func TimingOf(p *spec.Plan, model netmodel.Model) (t Timing, unchecked string) {
	const (
		// One timeout passes before the first election, and up to two before each of two repetitions.
		timeouts = 5
		// The margins are for the turns of the candidates, and for the pauses between the attempts to forward a request.
		electionMargin = 2 * time.Second
		writeMargin    = time.Second
	)
	s := p.Scenario
	pace := paceOf(p, model)
	switch bandwidth := s.Network.Bandwidth; {
	case s.Network.Loss > maxLoss, bandwidth > 0 && bandwidth < minBandwidth+paddingBandwidth(s):
		return Timing{}, "the network is always lossy or narrow"
	case pace.electionSlack < 0:
		return Timing{}, "an election takes longer than raft's timeout on these disks and links"
	case pace.stepSlack < 0:
		return Timing{}, "workload.timeout is shorter than a write may take"
	case s.Agent.Encryption == spec.EncryptionExpiring:
		return Timing{}, "expired certificates can separate the servers"
	case s.Checks.Recovery == spec.Violated:
		return Timing{}, "the cluster is expected not to recover"
	}
	t.Election = s.Latest(timeouts*electionTimeout(s)+electionMargin) + electionSteps*pace.step
	t.Write = s.Latest(writeMargin) + writeSteps*pace.step
	return t, ""
}

// RequestTime returns the time that a slow request takes at a cluster that keeps up, also across the links that a fault of the
// scenario delays. It is at most half of the clients' timeout, which is the median age of requests that all time out.
func RequestTime(p *spec.Plan, model netmodel.Model) time.Duration {
	var delay time.Duration
	for _, f := range p.Scenario.Faults {
		if f.Kind == "slow-link" {
			delay = max(delay, f.By.Duration)
		}
	}
	step := paceOf(p, model).step + 2*delay
	return min(writeSteps*step, p.Scenario.Workload.Timeout.Duration/2)
}

func electionTimeout(s spec.Scenario) time.Duration {
	return time.Duration(s.Agent.RaftMultiplier) * time.Second
}

// A pace is the speed of a run's links and disks without a fault.
type pace struct {
	step time.Duration
	// By so much a round trip may grow before an election exceeds raft's timeout (see section 5.6 of the Raft paper), and
	// before a write exceeds that of the clients. They are negative if it already does.
	electionSlack, stepSlack time.Duration
}

func paceOf(p *spec.Plan, model netmodel.Model) pace {
	const slowSync = 2 // times the median
	s := p.Scenario
	roundTrip := slowRoundTrip(p, model)
	step := roundTrip + slowSync*(s.Disk.Sync.Duration+s.Disk.Write.Duration) + s.Lateness.Duration
	return pace{
		step:          step,
		electionSlack: electionTimeout(s) - roundTrip - syncsPerElection*s.Disk.Sync.Duration,
		stepSlack:     s.Workload.Timeout.Duration/writeSteps - step,
	}
}

// slowRoundTrip returns about the 90th percentile of the round-trip time on the slowest link of a server.
func slowRoundTrip(p *spec.Plan, model netmodel.Model) (slowest time.Duration) {
	random := sim.Stream(0, "liveness") // the limit is the same for all seeds
	times := make([]time.Duration, 20)
	for _, server := range p.ServerNames() {
		for _, other := range slices.Concat(p.ServerNames(), p.Endpoints(), []string{p.ClientName(1)}) {
			out := model.Link(server, other).Latency
			back := model.Link(other, server).Latency
			for i := range times {
				times[i] = out.Draw(random) + back.Draw(random)
			}
			slices.Sort(times)
			slowest = max(slowest, times[len(times)*9/10-1])
		}
	}
	return slowest
}
