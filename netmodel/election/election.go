// Package election holds mathematical models of how long a raft group is without a leader after
// the leader's crash. Times are in units of the minimum election timeout T. U(a, b) is a time
// that is uniformly distributed between a and b.
package election

import (
	"math"
	"math/rand/v2"
	"slices"
)

// Expiry samples the time from the last heartbeat until a follower of hashicorp/raft times out. The
// follower's timer fires every U(T, 2T), regardless of heartbeats, and it becomes a candidate only if the last
// heartbeat is then at least T old.
func Expiry(r *rand.Rand) float64 {
	at := -20 - 2*r.Float64() // start the timer long before the last heartbeat, so that its phase is random
	for at < 1 {
		at += 1 + r.Float64()
	}
	return at
}

// Leaderless samples the time from the crash of the leader of a group to the election of the next one in
// hashicorp/raft, without the time that messages take. A follower that still has a leader refuses its vote,
// so a majority must have timed out.
func Leaderless(r *rand.Rand, servers int) float64 {
	expiries := make([]float64, servers-1)
	for i := range expiries {
		expiries[i] = Expiry(r) - heartbeatAge(r)
	}
	slices.Sort(expiries)
	return expiries[servers/2]
}

// heartbeatAge samples the age of the last heartbeat at a random moment. The leader sends one
// every U(T/10, T/5).
func heartbeatAge(r *rand.Rand) float64 {
	for {
		interval := 1 + r.Float64()
		if r.Float64()*2 < interval { // rejection sampling: a random moment is more likely to fall in a long interval
			return interval * r.Float64() / 10
		}
	}
}

// SplitRate returns the probability of a split vote in Ongaro's model (dissertation, chapter 9):
// available is the number of live servers in a group of n, and a message takes latency.
func SplitRate(n, available int, latency float64) float64 {
	needed := available - n/2 // the vote splits if this many other servers time out within latency of the first
	sum := 0.0
	for k := needed; k <= available; k++ {
		sum += binomial(available, k) * math.Pow(latency, float64(k)) * math.Pow(1-latency, float64(available-k))
	}
	return sum
}

// Downtime returns the expected time without a leader in Ongaro's model, in which each heartbeat
// restarts the followers' timers, and the leader sends one every T/2. diskWrite is the dissertation's W:
// the time to write a vote to disk.
func Downtime(n, available int, latency, diskWrite float64) float64 {
	p := SplitRate(n, available, latency)
	return (1+1/float64(available+1)+latency)/(1-p) + latency + diskWrite - .25
}

func binomial(n, k int) float64 {
	x := 1.0
	for i := range k {
		x = x * float64(n-i) / float64(i+1)
	}
	return math.Round(x)
}
