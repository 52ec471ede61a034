// Package client has test clients for services with the HTTP API of package values.
package client

import (
	"fmt"
	"os"
	"testing"
	"time"

	"tribune/harness"
	"tribune/linearizability"
	"tribune/sim"
)

// System describes nodes that share one store. Each key must be linearizable.
func System(nodes []string, main func(node string) sim.Main) harness.System {
	return harness.System{Nodes: nodes, Main: main, Generate: Generate, Do: harness.HTTP{Port: 8080}.Do}
}

// Independent describes independent nodes. Each node has a key of its own.
func Independent(nodes []string, main func(node string) sim.Main) harness.System {
	s := System(nodes, main)
	s.Generate = func(c *harness.Client) linearizability.Op {
		o := Generate(c)
		o.Key = c.At
		return o
	}
	return s
}

// Holds asserts that a system is correct: it runs the given number of cases, and fails the test if one fails.
func Holds(t *testing.T, all harness.Systems, system string, cases uint64) {
	t.Helper()
	all.Test(t, system, harness.Search{Last: cases, Shrink: time.Minute})
}

// Finds asserts that a search finds a bug: it fails the test if none of 1000 cases of a system fails. With FIXED=1 in
// the environment, it asserts that none of 50 cases fails instead.
func Finds(t *testing.T, all harness.Systems, system string) {
	t.Helper()
	if os.Getenv("FIXED") != "" {
		const cases = 50
		// A release fixes one bug, and need not survive a crash in its first start.
		bounds := harness.Bounds{Exclude: []harness.Hazard{harness.FirstStarts}}
		all.Test(t, system, harness.Search{Last: cases, Shrink: time.Minute, Bounds: bounds})
		return
	}
	f, err := all.Find(t.Context(), system, harness.Search{Last: 1000, Logf: t.Logf, Shrink: time.Minute})
	if err != nil {
		t.Fatal(err)
	}
	if f == nil {
		t.Fatalf("Find(%s) = nil, want a failing case", system)
	}
	t.Log(f)
}

// Generate returns a random read or write of one of three keys.
func Generate(c *harness.Client) linearizability.Op {
	key := []string{"x", "y", "z"}[c.Rand().IntN(3)]
	if c.Rand().IntN(2) == 0 {
		return linearizability.Op{Kind: linearizability.Get, Key: key}
	}
	return linearizability.Op{Kind: linearizability.Put, Key: key, Value: fmt.Sprintf("%s-%d", c.Name, c.Operations)}
}
