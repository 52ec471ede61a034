package epidemic

import (
	"container/heap"
	"math"
	"math/rand/v2"
	"slices"
)

// Gossip is push gossip as memberlist implements it. Once per interval, at its own phase, each informed member sends
// the event to Fanout different random members, until it has sent Limit messages. There are no rounds: a member may
// forward the event right after receiving it.
type Gossip struct {
	Members int
	Failed  int     // members that died; live members still send to them
	Fanout  int     // gossip messages per member and interval
	Limit   int     // maximum number of messages in which a member sends the event
	Loss    float64 // probability that a message is lost
	// Probes is the number of random members that each member probes in an interval, to detect failures. After a probe
	// without a response, it asks Helpers more members to probe the same one. These messages also carry the event
	// and count towards Limit, if their sender is informed and has not reached Limit.
	Probes  float64
	Helpers int
}

// Limit returns the maximum number of messages that each of n members sends about an event, like memberlist's
// retransmitLimit.
func Limit(multiplier, n int) int { return multiplier * int(math.Ceil(math.Log10(float64(n+1)))) }

// Run spreads an event from one member. It returns the times at which live members learned it, sorted and in
// units of the gossip interval. Members that never learn it are omitted.
func (g Gossip) Run(r *rand.Rand) (times []float64) {
	live := g.Members - g.Failed
	informed := make([]bool, live)
	remaining := make([]int, live) // messages that a member may still send
	active := 0                    // members with messages left
	var queue eventQueue
	learn := func(i int, at float64) {
		if i < live && !informed[i] {
			informed[i], remaining[i] = true, g.Limit
			active++
			times = append(times, at)
			heap.Push(&queue, sendEvent{at: at + r.Float64(), member: i})
		}
	}
	send := func(from, to int, at float64) (arrived bool) {
		arrived = r.Float64() >= g.Loss
		if remaining[from] == 0 {
			return arrived
		}
		if remaining[from]--; remaining[from] == 0 {
			active--
		}
		if arrived {
			learn(to, at)
		}
		return arrived
	}
	exchange := func(from, to int, at float64) (responded bool) {
		return send(from, to, at) && to < live && send(to, from, at)
	}
	probe := func(from int, at float64) {
		to := randomPeer(r, g.Members, from)
		if exchange(from, to, at) {
			return
		}
		for _, helper := range randomPeers(r, g.Members, g.Helpers, from, to) {
			if send(from, helper, at) && helper < live {
				exchange(helper, to, at)
				send(helper, from, at) // the ack or nack
			}
		}
	}
	if g.Probes > 0 {
		for i := range live {
			heap.Push(&queue, sendEvent{at: r.Float64() / g.Probes, member: i, probe: true})
		}
	}
	learn(0, 0)
	for active > 0 && len(times) < live {
		t := heap.Pop(&queue).(sendEvent)
		if t.probe {
			probe(t.member, t.at)
			t.at += 1 / g.Probes
			heap.Push(&queue, t)
			continue
		}
		for _, to := range randomPeers(r, g.Members, min(g.Fanout, remaining[t.member]), t.member) {
			send(t.member, to, t.at)
		}
		if remaining[t.member] > 0 {
			t.at++
			heap.Push(&queue, t)
		}
	}
	return times
}

// randomPeers returns k distinct random members that are not excluded, or all if there are fewer.
func randomPeers(r *rand.Rand, n, k int, excluded ...int) []int {
	out := slices.Clone(excluded)
	for len(out) < min(n, len(excluded)+k) {
		if i := r.IntN(n); !slices.Contains(out, i) {
			out = append(out, i)
		}
	}
	return out[len(excluded):]
}

// sendEvent is a moment at which a member sends: gossip or a probe.
type sendEvent struct {
	at     float64
	member int
	probe  bool
}

// eventQueue is a heap of sendEvents, ordered by time.
type eventQueue []sendEvent

func (q eventQueue) Len() int           { return len(q) }
func (q eventQueue) Less(i, j int) bool { return q[i].at < q[j].at }
func (q eventQueue) Swap(i, j int)      { q[i], q[j] = q[j], q[i] }
func (q *eventQueue) Push(x any)        { *q = append(*q, x.(sendEvent)) }
func (q *eventQueue) Pop() any {
	last := len(*q) - 1
	x := (*q)[last]
	*q = (*q)[:last]
	return x
}
