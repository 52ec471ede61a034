// Package epidemic holds mathematical models of gossip among n members. Each member can reach every
// other one. In Spread and Rumour, time passes in synchronous rounds: a member starts to forward an update in the
// round after it received it.
//
//   - Spread: push, pull and push-pull, until all members are informed (Pittel 1987; Karp et al. 2000).
//   - Rumour: members lose interest after a while (Demers et al. 1987, tables 1 to 3).
//   - Gossip: push gossip as memberlist implements it.
//   - Convergence: the curve that serf publishes for its own gossip.
package epidemic

import (
	"math"
	"math/rand/v2"
)

// Direction specifies which side of a contact sends the update.
type Direction uint8

// The directions.
const (
	Push     Direction = 1 << iota // the member that makes the contact sends the update
	Pull                           // the member that makes the contact requests the update
	PushPull = Push | Pull
)

func (d Direction) String() string {
	return map[Direction]string{Push: "push", Pull: "pull", PushPull: "push-pull"}[d]
}

// Spread simulates a simple epidemic: in each round every member makes fanout contacts, each with a random peer,
// and no member ever stops spreading the update. It returns the number of informed members after each
// round, beginning with 1 for the source. A contact fails with probability loss, which
// must be below 1.
func Spread(r *rand.Rand, n, fanout int, d Direction, loss float64) (counts []int) {
	informed := make([]bool, n)
	informed[0] = true
	counts = []int{1}
	for counts[len(counts)-1] < n {
		var reached []int
		for call := range n * fanout {
			caller := call / fanout
			callee := randomPeer(r, n, caller)
			if informed[caller] == informed[callee] || r.Float64() < loss {
				continue
			}
			switch {
			case informed[caller] && d&Push != 0:
				reached = append(reached, callee)
			case informed[callee] && d&Pull != 0:
				reached = append(reached, caller)
			}
		}
		count := counts[len(counts)-1]
		for _, i := range reached {
			if !informed[i] {
				informed[i] = true
				count++
			}
		}
		counts = append(counts, count)
	}
	return counts
}

// randomPeer returns a random one of n members other than i.
func randomPeer(r *rand.Rand, n, i int) int {
	k := r.IntN(n - 1)
	if k >= i {
		k++
	}
	return k
}

// Rounds returns the expected number of rounds of Spread with fanout 1 and no loss, up to an additive
// constant: log2 n + ln n for push, log2 n + log2 ln n for pull, log3 n + log2 ln n for both.
func Rounds(n int, d Direction) float64 {
	x := float64(n)
	switch d {
	case Push:
		return math.Log2(x) + math.Log(x)
	case Pull:
		return math.Log2(x) + math.Log2(math.Log(x))
	}
	return math.Log(x)/math.Log(3) + math.Log2(math.Log(x))
}

// Next approximates the expected fraction of uninformed members after a round of Spread with fanout 1 and no loss,
// if the fraction was p before: p (1-1/n)^(n(1-p)) for push and p² for pull (Demers et al., section 1.3), and
// p² (1-1/n)^(n(1-p)) for both.
func Next(p float64, n int, d Direction) float64 {
	pushMissProb := math.Pow(1-1/float64(n), float64(n)*(1-p))
	switch d {
	case Push:
		return p * pushMissProb
	case Pull:
		return p * p
	}
	return p * p * pushMissProb
}

// Convergence returns the fraction of n members that have received an event after x rounds of gossip by
// serf's published formula: a logistic curve. Each member sends to fanout members per
// round; loss and failed are fractions of packets and of members.
func Convergence(n, fanout int, loss, failed, x float64) float64 {
	size := float64(n)
	contactRate := float64(fanout) / size * (1 - loss) * (1 - failed) * .5
	return 1 / (1 + (size+1)*math.Exp(-contactRate*size*x))
}

// ConvergenceRound returns the first whole round at which Convergence reaches fraction.
func ConvergenceRound(n, fanout int, loss, failed, fraction float64) int {
	x := 0
	for Convergence(n, fanout, loss, failed, float64(x)) < fraction {
		x++
	}
	return x
}
