package register_test

import (
	"os"
	"strings"
	"testing"
	"time"

	"tribune/examples/register"
	"tribune/harness"
	"tribune/sim"
	"tribune/sim/nemesis"
)

func TestMain(m *testing.M) { systems().Main(m) }

// systems describes the program and its use by clients.
func systems() harness.Systems {
	other := map[string]string{"a": "b", "b": "a"}
	return harness.Systems{"register": {
		Nodes: []string{"a", "b"},
		Main: func(node string) sim.Main {
			return sim.Main{Func: register.Main, Args: []string{"-name", node, "-other", other[node], "-primary", "a"}}
		},
		Workload: harness.HTTP{Port: 7000, Get: "GET /value", Put: "PUT /value?v={value}", Field: "Value"},
		Keys:     []string{"value"},
		Faults:   nemesis.Mix{Kinds: []string{"partition", "pause", "slow-link"}},
		Duration: 12 * time.Second,
		Settle:   2 * time.Second,
	}}
}

func TestFindFindsRegisterBug(t *testing.T) {
	findBug(t, harness.Search{Shrink: -1, Logf: t.Logf})
}

func TestLongBugShrinksToOneFault(t *testing.T) {
	if os.Getenv("TRIBUNE_LONG") == "" {
		t.Skip("long test; set TRIBUNE_LONG=1")
	}
	f := findBug(t, harness.Search{Logf: t.Logf})
	if n := len(f.Smallest.Case.Faults); n != 1 {
		t.Errorf("the smallest case has %d faults, want one", n)
	}
}

// findBug searches for a case whose history is not linearizable.
func findBug(t *testing.T, search harness.Search) *harness.Finding {
	t.Helper()
	f, err := systems().Find(t.Context(), "register", search)
	if err != nil {
		t.Fatal(err)
	}
	if f == nil {
		t.Fatal("Find(register) = nil, want a failing case")
	}
	t.Log(f)
	if want := "not linearizable"; !strings.HasPrefix(f.Smallest.Problem, want) {
		t.Errorf("Smallest.Problem = %q, want prefix %q", f.Smallest.Problem, want)
	}
	return f
}

func TestStoredCaseStillFails(t *testing.T) {
	c, err := harness.Load("testdata/split.yaml")
	if err != nil {
		t.Fatal(err)
	}
	r, err := systems().Run(t.Context(), c)
	if err != nil {
		t.Fatal(err)
	}
	if !strings.HasPrefix(r.Problem, "not linearizable") {
		t.Errorf("Run() = %q, want a history that is not linearizable", r.Problem)
	}
	c.Faults = nil
	if r, err = systems().Run(t.Context(), c); err != nil || r.Problem != "" {
		t.Errorf("Run() without faults = %q, %v; want no problem", r.Problem, err)
	}
}
