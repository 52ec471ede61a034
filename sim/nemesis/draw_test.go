package nemesis_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"tribune/internal/testenv"
	"tribune/sim/nemesis"
	"tribune/sim/simnet"
)

func TestRandomFaultsAreValid(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		c := topology()
		c.Roles = append(c.Roles, nemesis.Role{Name: "leader", Words: "the leader"})
		end := time.Duration(rapid.IntRange(10, 600).Draw(t, "seconds")) * time.Second
		seed := rapid.Uint64().Draw(t, "seed")
		mix := nemesis.DefaultMix()
		mix.Links = 40
		mix.Triggered = 40
		mix.Together = 40
		mix.Triggers = c.AllTriggers()
		mix.Kinds = append(mix.Kinds, "bit-rot", "no-descriptors", "readdress", "swap-addresses", "rename", "wipe", "clone")
		mix.Kinds = append(mix.Kinds, nemesis.DiskReadOnly)
		mix.DiskOperations = nemesis.DiskOperations()
		faults := nemesis.Random(rand.New(rand.NewPCG(seed, 1)), end, mix)
		for _, f := range faults {
			if err := c.Check(f, end); err != nil {
				t.Errorf("Check(%+v) = %v, want nil", f, err)
			}
		}
		for _, s := range c.Draw(faults, seed, end) {
			if dividesAll := s.Shape == "halves" || s.Shape == "ring"; dividesAll && len(s.Hits) != len(c.Servers) {
				t.Errorf("Draw(): partition %+v has the nodes %v, want all servers", s, s.Hits)
			}
			if s.Begin >= end || len(s.Hits) == 0 || strings.Contains(c.Describe(s, s.Hits), "%!") {
				t.Errorf("generated fault %+v (%s), want a start before %v, a target and a well-formed description",
					s, c.Describe(s, s.Hits), end)
			}
		}
	})
}

func TestDrawWithLongestDurations(t *testing.T) {
	repeated := timed("kill", "n1", time.Second, 0)
	repeated.Every.Duration = math.MaxInt64
	delayed := fault("kill", "here", "greets", 0, delay(math.MaxInt64))
	delayed.Jitter.Duration = time.Second
	for _, f := range []nemesis.Fault{repeated, delayed} {
		got := topology().Draw([]nemesis.Fault{f}, 1, time.Minute)
		if len(got) != 1 || got[0].Begin != f.At.Duration || got[0].Later != f.After.Duration {
			t.Errorf("Draw(%+v) = %+v, want one injection at %v with the delay %v", f, got, f.At, f.After)
		}
	}
}

func TestShortFaultPhaseHasAllKinds(t *testing.T) {
	mix := nemesis.DefaultMix()
	mix.Percent = 100
	for _, end := range []time.Duration{time.Second, 5 * time.Second, 8 * time.Second, time.Minute} {
		faults := nemesis.Random(rand.New(rand.NewPCG(1, 1)), end, mix)
		if len(faults) != len(mix.Kinds) {
			t.Errorf("Random() generated %d of %d kinds within %v, want all", len(faults), len(mix.Kinds), end)
		}
	}
}

// A failure may depend on state that builds up before the fault, so Simpler tries several earlier times.
func TestSimplerMovesFaultsEarlierInSteps(t *testing.T) {
	late := nemesis.Fault{Kind: "kill", Target: "n1", At: nemesis.Duration{Duration: 40 * time.Second}}
	var earlier []string
	for _, c := range nemesis.Simpler([]nemesis.Fault{late}) {
		if strings.HasPrefix(c.What, "kill at ") {
			earlier = append(earlier, c.What)
		}
	}
	if want := []string{"kill at 5s", "kill at 20s", "kill at 30s"}; !slices.Equal(earlier, want) {
		t.Errorf("Simpler() lists %q, want %q", earlier, want)
	}
}

// TestLongVariedFaultsAreValid applies Vary repeatedly to handwritten and random faults.
func TestLongVariedFaultsAreValid(t *testing.T) {
	testenv.Long(t)
	rapid.Check(t, func(t *rapid.T) {
		c := topology()
		c.Roles = append(c.Roles, nemesis.Role{Name: "leader", Words: "the leader"})
		end := time.Duration(rapid.IntRange(3, 600).Draw(t, "seconds")) * time.Second
		r := rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "seed"), 1))
		mix := nemesis.DefaultMix()
		mix.Links = 40
		mix.Triggered = 40
		mix.Together = 40
		mix.Triggers = c.AllTriggers()
		faults := slices.Concat(nemesis.Random(r, end, mix), []nemesis.Fault{
			fault("kill", "peer", "greets", 0),
			fault("kill", "here", "file-sync-before", 0, file("count")),
			fault("disk-error", "here", "file-sync-before", 0, file("count"), func(f *nemesis.Fault) { f.Rate = 0.5 }),
			fault("pause", "here", "logged", 0, line("counted"), of("n1")),
			fault("pause", "random", "fault-begins", 0, line("n1")),
			{Kind: "kill", Target: "random", At: nemesis.Duration{Duration: time.Second}},
			{Kind: "partition", Target: "random", With: "n1", At: nemesis.Duration{Duration: time.Second}},
		})
		for range 20 {
			for _, f := range faults {
				if err := c.Check(f, end); err != nil {
					t.Fatalf("Check(%+v) = %v, want nil", f, err)
				}
			}
			faults = nemesis.Vary(r, faults, faults, end, mix)
		}
	})
}

func TestOnceReproducesInjection(t *testing.T) {
	f := nemesis.Fault{Kind: "partition", Shape: "one-way", Target: "random"}
	f.At.Duration = time.Second
	f.Every.Duration = 10 * time.Second
	f.Jitter.Duration = time.Second
	f.For.Duration = time.Second
	for _, s := range topology().Draw([]nemesis.Fault{f}, 1, time.Minute) {
		once := s.Once()
		if err := topology().Check(once, time.Minute); err != nil {
			t.Errorf("Check(%+v) = %v, want nil", once, err)
		}
		single := topology().Draw([]nemesis.Fault{once}, 1, time.Minute)
		want := topology().Describe(s, s.Hits)
		got := topology().Describe(single[0], single[0].Hits)
		if len(single) != 1 || single[0].Begin != s.Begin || got != want {
			t.Errorf("Once() has %d injections, the first at %v: %s\nwant 1, at %v: %s",
				len(single), single[0].Begin, got, s.Begin, want)
		}
	}
}

func TestBridgeIsOneNode(t *testing.T) {
	for _, target := range []string{"random", "majority", "all", "n2"} {
		for seed := range uint64(5) {
			s := topology().Draw([]nemesis.Fault{{Kind: "partition", Shape: "bridge", Target: target}}, seed, time.Minute)[0]
			if len(s.Hits) != 1 {
				t.Errorf("Draw(bridge at %s, seed %d): Hits = %v, want one node", target, seed, s.Hits)
			}
		}
	}
}

func TestBridgeHalvesServersAndOthersAtRandom(t *testing.T) {
	c := nemesis.Topology{Servers: []string{"s1", "s2", "s3", "s4", "s5"}, Others: []string{"a1", "a2", "a3", "a4", "a5"}}
	for _, bridge := range []string{"s1", "a1"} {
		cutSets := map[string]bool{}
		for seed := range uint64(20) {
			s := c.Draw([]nemesis.Fault{{Kind: "partition", Shape: "bridge", Target: bridge}}, seed, time.Minute)[0]
			cuts := simnet.Bridge(s.Hits[0], s.Order[:]...)
			var links [2][]string
			for i, names := range [][]string{c.Servers, c.Others} {
				for _, from := range names {
					for _, to := range names {
						if p := (simnet.Packet{From: from, To: to}); from < to && cuts(&p) {
							links[i] = append(links[i], from+to)
						}
					}
				}
			}
			want := [2]int{6, 4} // 2×3 links between the halves of five nodes; 2×2 in the group that has the bridge
			if slices.Contains(c.Servers, bridge) {
				want = [2]int{4, 6}
			}
			if got := [2]int{len(links[0]), len(links[1])}; got != want {
				t.Errorf("seed %d: the bridge %s cuts the links %v, want %d among Servers and %d among Others",
					seed, bridge, links, want[0], want[1])
			}
			cutSets[fmt.Sprint(links)] = true
		}
		if len(cutSets) < 5 {
			t.Errorf("Draw() with 20 seeds cut the sets of links %v, want at least 5 different ones", cutSets)
		}
	}
}
