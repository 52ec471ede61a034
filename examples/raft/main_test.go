package main

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"tribune/harness"
	"tribune/sim"
	"tribune/sim/nemesis"
	"tribune/sim/simdisk"
)

func TestMain(m *testing.M) { systems().Main(m) }

func systems() harness.Systems {
	nodes := []string{"a", "b", "c"}
	return harness.Systems{"raft": {
		Nodes: nodes,
		Main: func(node string) sim.Main {
			return sim.Main{Func: main, Args: []string{"-name", node, "-peers", strings.Join(nodes, ",")}, Dir: "/data"}
		},
		Workload: harness.HTTP{Port: 8080},
		MayPanic: true, // raft panics when it cannot write its term
		// raft syncs a snapshot's files and the parent of its directory, but not that directory itself.
		// On ext4 that is enough; elsewhere a server may fail with "log not found".
		Disk:  simdisk.Options{Ordered: true},
		State: serverState,
		Roles: map[string]func() string{"leader": nil}, // lets faults target the leader
	}}
}

// serverState returns the state of a server. It runs in the server's process, so it sees that
// server's raftInstance.
func serverState(string) harness.State {
	r := raftInstance.Load()
	if r == nil {
		return harness.State{}
	}
	s := harness.State{Details: r.Stats()}
	if r.State() == raft.Leader {
		s.Role = "leader"
		s.Term = r.CurrentTerm()
	}
	return s
}

func TestLongLeadersAreReported(t *testing.T) {
	if os.Getenv("TRIBUNE_LONG") == "" {
		t.Skip("long test; set TRIBUNE_LONG=1")
	}
	pause := nemesis.Fault{Kind: "pause", Target: "leader"}
	pause.At.Duration = 8 * time.Second
	pause.For.Duration = 8 * time.Second
	r, err := systems().Run(t.Context(), harness.Case{System: "raft", Seed: 1, Faults: []nemesis.Fault{pause}})
	if err != nil || r.Problem != "" {
		t.Fatalf("Run() = %s, %v; want a passing run", r.Describe(), err)
	}
	if len(r.Roles) < 2 || r.Roles[0].Node == r.Roles[1].Node || r.Roles[0].Term >= r.Roles[1].Term {
		t.Errorf("Roles = %+v, want a second leader on another node, with a higher term", r.Roles)
	}
}

func TestLongRaft(t *testing.T) {
	if os.Getenv("TRIBUNE_LONG") == "" {
		t.Skip("long test; set TRIBUNE_LONG=1")
	}
	systems().Test(t, "raft", harness.Search{Last: 3})
}
