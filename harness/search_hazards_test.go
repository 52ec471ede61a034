package harness_test

import (
	"context"
	"fmt"
	"log"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"tribune/harness"
	"tribune/linearizability"
	"tribune/sim"
	"tribune/sim/nemesis"
)

// idle returns a system whose clients send no requests, for programs that panic when they notice their own bug.
func idle(main func(), nodes ...string) harness.System {
	return harness.System{
		Nodes: nodes, Main: func(string) sim.Main { return sim.Main{Func: main, Dir: "/data"} },
		Clients: 1, Every: 500 * time.Millisecond, Duration: 6 * time.Second, Settle: time.Second,
		Generate: func(*harness.Client) linearizability.Op { return linearizability.Op{Kind: linearizability.Get} },
		Do:       func(context.Context, *harness.Client, *linearizability.Op) error { return nil },
	}
}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

// rotate replaces a file in two steps, between which it does not exist.
func rotate() {
	_, errOld := os.Stat("old")
	if _, err := os.Stat("current"); errOld == nil && err != nil {
		panic("the current file is gone")
	}
	for {
		must(os.WriteFile("current", nil, 0o600))
		time.Sleep(200 * time.Millisecond)
		must(os.Rename("current", "old"))
	}
}

// transfer moves an amount in two critical sections, between which an audit misses it.
func transfer() {
	var mu sync.Mutex
	inTransit := 0
	add := func(amount int) int {
		mu.Lock()
		defer mu.Unlock()
		inTransit += amount
		return inTransit
	}
	go func() {
		for range time.Tick(3 * time.Millisecond) {
			if add(0) != 0 {
				panic("the audit misses an amount")
			}
		}
	}()
	time.Sleep(500 * time.Microsecond) // so that the two timers are never due together
	for range time.Tick(2 * time.Millisecond) {
		add(1)
		add(-1)
	}
}

// logStart logs the time of its start.
func logStart() {
	fmt.Println("started at", time.Now().UnixNano())
	time.Sleep(time.Hour)
}

func hazardSystems() harness.Systems {
	rotates, transfers := idle(rotate, "a"), idle(transfer, "a")
	rotates.Faults.Kinds = []string{"kill"}
	transfers.Faults.Kinds = []string{}
	return harness.Systems{"rotates": rotates, "transfers": transfers, "starts": idle(logStart, "a", "b", "c")}
}

func TestSearchReachesNarrowWindows(t *testing.T) {
	for system, c := range map[string]struct {
		needs []harness.Hazard
		want  string
	}{
		"rotates":   {[]harness.Hazard{harness.FileCrashes, harness.DiskLatency, harness.ComputationTime}, "the current file is gone"},
		"transfers": {[]harness.Hazard{harness.ComputationTime}, "the audit misses an amount"},
	} {
		f, err := systems().Find(t.Context(), system, harness.Search{Last: 300, Shrink: -1})
		if err != nil || f == nil || !strings.Contains(f.Smallest.Problem, c.want) {
			t.Fatalf("Find(%s) = %v, %v; want a finding with %q", system, f, err, c.want)
		}
		r, err := systems().Replay(t.Context(), loadCase(t, string(f.File())), harness.ReplayOptions{})
		if err != nil || r.Fingerprint != f.Smallest.Fingerprint {
			t.Errorf("Replay() of\n%s= fingerprint %s, %v; want %s", f.File(), r.Fingerprint, err, f.Smallest.Fingerprint)
		}
		without := harness.Search{Last: 3, Shrink: -1, Bounds: harness.Bounds{Exclude: c.needs}}
		if f, err := systems().Find(t.Context(), system, without); f != nil || err != nil {
			t.Errorf("Find(%s) without %q = %v, %v; want no finding", system, c.needs, f, err)
		}
	}
}

func TestNodesStartAtDifferentInstants(t *testing.T) {
	const restart = "faults: [{kind: kill, target: all, at: 1s, for: 1s}]"
	for _, c := range []struct {
		name     string
		c        harness.Case
		instants int
	}{
		{"a case in Go", harness.Case{System: "starts", Seed: 1}, 3},
		{"a file without stagger", loadCase(t, "{system: starts, seed: 1, "+restart+"}"), 2},
		{"a file with stagger", loadCase(t, "{system: starts, seed: 1, stagger: 5ms, "+restart+"}"), 6},
	} {
		var events strings.Builder
		if _, err := systems().Replay(t.Context(), c.c, harness.ReplayOptions{Lines: &events}); err != nil {
			t.Fatal(err)
		}
		instants := map[string]bool{}
		for line := range strings.Lines(events.String()) {
			if _, at, ok := strings.Cut(line, "started at"); ok {
				instants[at] = true
			}
		}
		if len(instants) != c.instants {
			t.Errorf("%s: nodes start at %d instants, want %d:\n%s", c.name, len(instants), c.instants, &events)
		}
	}
}

func TestFaultsAffectClients(t *testing.T) {
	for _, fault := range []string{"kind: pause", "kind: partition, shape: isolate"} {
		text := "{system: right, seed: 1, clients: 2, faults: [{" + fault + ", target: random-client, at: 2s, for: 3s}]}"
		r, err := systems().Run(t.Context(), loadCase(t, text))
		if err != nil || len(r.Faults) != 1 {
			t.Fatalf("Run(%s) = faults %v, %v; want one fault", text, r.Faults, err)
		}
		var served []string
		for _, o := range r.History {
			client := fmt.Sprint("client", o.Client)
			during := o.Call > 2*time.Second && o.Return < 5*time.Second
			if during && o.Outcome == linearizability.OK && !slices.Contains(served, client) {
				served = append(served, client)
			}
		}
		if len(served) != 1 || served[0] == r.Faults[0].Nodes[0] {
			t.Errorf("during %q, the clients %v are served, want only the other one", r.Faults[0].Text, served)
		}
	}
	kill := harness.Case{System: "right", Faults: []nemesis.Fault{{Kind: "kill", Target: "random-client"}}}
	if _, err := systems().Run(t.Context(), kill); err == nil || !strings.Contains(err.Error(), "cannot affect a client") {
		t.Errorf("Run() with a kill of a client = %v, want an error", err)
	}
}
