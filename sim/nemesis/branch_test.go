package nemesis_test

import (
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"tribune/sim/nemesis"
)

func seconds(n float64) nemesis.Duration {
	return nemesis.Duration{Duration: time.Duration(n * float64(time.Second))}
}

// scheduledIn returns the timed injections that begin in [from, until) and that no branch cancels.
func scheduledIn(all []nemesis.Injection, from, until time.Duration) []nemesis.Injection {
	return slices.DeleteFunc(slices.Clone(all), func(s nemesis.Injection) bool {
		return s.On != "" || s.Until != 0 || s.Begin < from || s.Begin >= until
	})
}

func TestBranchKeepsEarlierInjectionsAndNumberOfLaterOnes(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		const end = time.Minute
		c, seed := topology(), rapid.Uint64().Draw(t, "seed")
		mix := nemesis.DefaultMix()
		mix.Targets = []string{"random", "majority"}
		faults := nemesis.Random(rand.New(rand.NewPCG(seed, 1)), end, mix)
		var branches []nemesis.Branch
		for range rapid.IntRange(1, 4).Draw(t, "branches") {
			before := c.GenerateInjections(faults, seed, end, branches)
			at := time.Duration(rapid.Int64Range(1, int64(end)).Draw(t, "at"))
			branches = nemesis.Reseeded(branches, at, 1)
			if err := nemesis.CheckBranches(branches, end); err != nil {
				t.Fatalf("CheckBranches(%v) = %v, want nil", branches, err)
			}
			after := c.GenerateInjections(faults, seed, end, branches)
			if got, want := scheduledIn(after, 0, at), scheduledIn(before, 0, at); len(got)+len(want) > 0 &&
				!reflect.DeepEqual(got, want) {
				t.Fatalf("GenerateInjections(): injections before the branch at %v = %v, want %v", at, got, want)
			}
			if got, want := len(scheduledIn(after, at, 2*end)), len(scheduledIn(before, at, 2*end)); got != want {
				t.Fatalf("GenerateInjections(): %d injections after the branch at %v, want %d", got, at, want)
			}
		}
	})
}

func TestBranchChoosesNewTargetsAndTimes(t *testing.T) {
	faults := []nemesis.Fault{{Kind: "kill", Target: "random", At: seconds(10), Jitter: seconds(4)}}
	targets, times := map[string]bool{}, map[time.Duration]bool{}
	for seed := range uint64(50) {
		all := topology().GenerateInjections(faults, 1, time.Minute, []nemesis.Branch{{At: seconds(5), Seed: seed}})
		for _, s := range scheduledIn(all, 10*time.Second, 14*time.Second) {
			targets[s.Hits[0]], times[s.Begin] = true, true
		}
	}
	if len(targets) != len(topology().Servers) || len(times) != 50 {
		t.Errorf("GenerateInjections() with 50 seeds chose the targets %v and %d distinct times, want all servers and 50",
			targets, len(times))
	}
}

func TestUnbranched(t *testing.T) {
	node := topology().Servers[0]
	faults := []nemesis.Fault{{Kind: "kill", Target: node, At: seconds(2), Every: seconds(4)}}
	branches := []nemesis.Branch{{At: seconds(7), For: seconds(5), Replace: true, Faults: []nemesis.Fault{
		{Kind: "pause", Target: node, At: seconds(1), Every: seconds(10)},
	}}}
	got := nemesis.Unbranched(topology().GenerateInjections(faults, 1, time.Minute, branches),
		nemesis.End(time.Minute, branches))
	want := []nemesis.Fault{
		{Kind: "kill", Target: node, At: seconds(2)},
		{Kind: "kill", Target: node, At: seconds(6)},
		{Kind: "pause", Target: node, At: seconds(8)},
	}
	if !slices.Equal(got, want) {
		t.Errorf("Unbranched() = %v, want %v", got, want)
	}
}
