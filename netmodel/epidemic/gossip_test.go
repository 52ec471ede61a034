package epidemic_test

import (
	"math"
	"testing"

	"tribune/netmodel/epidemic"
)

// TestGossipTakesTheExpectedTime compares Run with a pure birth process. If k of n members are informed, each
// delivers rate messages per interval, and a message reaches a new member with probability (n-k)/(n-1). The expected
// time until all are informed is then 2 H(n-1) (n-1) / (n rate), with the harmonic number H.
func TestGossipTakesTheExpectedTime(t *testing.T) {
	const runs = 60
	for _, c := range []struct {
		members, fanout    int
		loss, probes, rate float64
	}{
		{100, 3, 0, 0, 3}, {1000, 3, 0, 0, 3}, {1000, 3, .25, 0, 3 * .75}, {1000, 1, 0, 0, 1},
		{1000, 3, 0, .2, 3.4}, {1000, 3, .25, .2, 3.115},
	} {
		harmonic := 0.0
		for i := 1; i < c.members; i++ {
			harmonic += 1 / float64(i)
		}
		n := float64(c.members)
		want := 2 * harmonic * (n - 1) / n / c.rate
		g := epidemic.Gossip{Members: c.members, Fanout: c.fanout, Limit: 100, Loss: c.loss, Probes: c.probes, Helpers: 3}
		r, got := newRand(5), 0.0
		for range runs {
			times := g.Run(r)
			got += times[len(times)-1] / runs
		}
		t.Logf("%+v: %.3f intervals, expected %.3f", c, got, want)
		if math.Abs(got/want-1) > .06 {
			t.Errorf("%+v: Run() informed all members after %.2f intervals, want %.2f", c, got, want)
		}
	}
}

// TestGossipStops compares the fraction of live members informed at the end with the final size of an epidemic: a
// member is missed by all messages with probability e^-(limit x informed members / members).
func TestGossipStops(t *testing.T) {
	const members, failed, runs = 1000, 200, 50
	for _, limit := range []int{3, 4, 6} {
		g := epidemic.Gossip{Members: members, Fanout: 3, Limit: limit, Failed: failed}
		r, fraction, countedRuns := newRand(6), 0.0, 0.0
		for range runs {
			if times := g.Run(r); len(times) > members/2 { // skip events that died out among the first few members
				fraction += float64(len(times)) / (members - failed)
				countedRuns++
			}
		}
		fraction /= countedRuns
		want := 1.0
		for range 100 {
			want = 1 - math.Exp(-float64(limit)*want*(members-failed)/members)
		}
		t.Logf("Limit %d: informed fraction %.4f, expected %.4f", limit, fraction, want)
		if math.Abs(fraction-want) > .005 {
			t.Errorf("Run() with Limit %d informed %.4f of the live members, want %.4f", limit, fraction, want)
		}
	}
}

// TestGossipPicksDistinctMembers counts the members of a small pool that an event misses. Each informed member sends 8
// messages in three intervals, to 3, 3 and 2 distinct members, and each message arrives with probability .75.
func TestGossipPicksDistinctMembers(t *testing.T) {
	const runs = 20_000
	g := epidemic.Gossip{Members: 30, Fanout: 3, Limit: 8, Loss: .25}
	r, missed := newRand(8), 0.0
	for range runs {
		missed += float64(g.Members-len(g.Run(r))) / runs / 30
	}
	want := math.Pow((1-.75*3/29)*(1-.75*3/29)*(1-.75*2/29), 29)
	t.Logf("missed fraction %.5f, expected %.5f", missed, want)
	if math.Abs(missed/want-1) > .1 {
		t.Errorf("Run() misses %.5f of the members, want %.5f", missed, want)
	}
}
