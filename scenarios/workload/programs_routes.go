package workload

import (
	"math"
	"time"

	"tribune/sim/simnet"
)

// A route is the node of a client, and the agent that it uses.
type route struct {
	node, agent string
	spells      []spell       // in the order of their times
	starts      int           // the number of the agent's processes when the route was last observed
	brokenAt    time.Duration // the last time at which a fault could hide the end of the agent's process, or 0
}

// A spell is a time in which faults harmed a link.
type spell struct {
	from, to time.Duration
	loss     float64       // the worst
	delay    time.Duration // likewise
}

// firstTimeout is TCP's least retransmission timeout. It doubles with each loss of the same segment.
const firstTimeout = 200 * time.Millisecond

// silence returns for how long the spell can hold up a message.
func (s spell) silence() time.Duration {
	const negligible = 1e-6 // the probability of losing a segment more often than is allowed for
	// The last transmission that is lost lies within the spell, and the next one follows after as long again.
	backoff := 2*(s.to-s.from) + firstTimeout
	if s.loss < 1 {
		losses := math.Ceil(math.Log(negligible) / math.Log(s.loss))
		timeouts := math.Exp2(losses) - 1
		if timeouts < float64(backoff/firstTimeout) {
			backoff = time.Duration(timeouts) * firstTimeout
		}
	}
	return backoff + 2*s.delay
}

// end returns the time by which all messages that the spell has held up have arrived.
func (s spell) end() time.Duration {
	return s.to + min(s.silence(), s.to-s.from+firstTimeout+2*s.delay)
}

// delaySince returns for how long faults can have held up the messages of the route since a time.
func (r *route) delaySince(since time.Duration) (sum time.Duration) {
	for _, s := range r.spells {
		if s.end() >= since {
			sum += s.silence()
		}
	}
	return sum
}

// recordHarm records that faults harm the link now. Until a spell's messages have arrived, further harm extends it, since
// their timeouts keep doubling.
func (r *route) recordHarm(now time.Duration, h simnet.Harm) {
	if len(r.spells) == 0 || r.spells[len(r.spells)-1].end()+routeInterval < now {
		r.spells = append(r.spells, spell{from: now - routeInterval})
	}
	s := &r.spells[len(r.spells)-1]
	s.to = now + routeInterval
	s.delay = max(s.delay, h.Delay)
	s.loss = max(s.loss, h.Loss)
	if h.Bandwidth > 0 {
		s.loss = 1 // a full queue drops any share
	}
}

// routeInterval is the interval of observeRoutes. A fault may begin that much earlier than it is seen, and end that much later.
const routeInterval = 500 * time.Millisecond

// newRoute returns a route that observeRoutes keeps up to date.
func (w *programs) newRoute(node, agent string) *route {
	r := &route{node: node, agent: agent}
	w.routes = append(w.routes, r)
	return r
}

// observeRoutes records what faults do to the routes now.
func (w *programs) observeRoutes() {
	now := w.World.Now()
	network := w.World.Net().Impairments()
	for _, r := range w.routes {
		agent := w.World.Node(r.agent)
		if agent == nil {
			continue
		}
		hasRestarted := r.starts != 0 && agent.Starts() != r.starts
		r.starts = agent.Starts()
		harm := network.Harm(r.node, r.agent)
		if harm == (simnet.Harm{}) {
			continue
		}
		r.recordHarm(now, harm)
		if hasRestarted || !agent.Running() { // nobody repeats a reset that is lost
			r.brokenAt = now
		}
	}
}
