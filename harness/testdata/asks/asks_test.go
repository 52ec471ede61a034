package asks_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"tribune/harness"
	"tribune/harness/testdata/asks"
	"tribune/linearizability"
	"tribune/sim"
)

func TestMain(m *testing.M) { systems().Main(m) }

func systems() harness.Systems {
	const server = "tribune/harness/testdata/asks/server"
	system := func(m sim.Main, question string) harness.System {
		m.Args = []string{question}
		return harness.System{Nodes: []string{"a"}, Main: func(string) sim.Main { return m }, Workload: harness.HTTP{Port: 80}}
	}
	library := func(env ...string) harness.System {
		return harness.System{Workload: harness.Library[string]{
			Open: func(string) (string, error) { return asks.InTest(), nil },
			Get:  func(answer string, _ []byte) ([]byte, error) { return []byte(answer), nil },
			Put:  func(string, []byte, []byte) error { return nil },
			Env:  env,
		}}
	}
	all := harness.Systems{
		"package":       system(sim.Main{Package: server}, "testing"),
		"package-true":  system(sim.Main{Package: server, Env: []string{"TRIBUNE_TESTING=true"}}, "testing"),
		"func":          system(sim.Main{Func: asks.Main}, "testing"),
		"func-false":    system(sim.Main{Func: asks.Main, Env: []string{"TRIBUNE_TESTING=false"}}, "testing"),
		"library":       library(),
		"library-false": library("TRIBUNE_TESTING=false"),
		"images":        system(sim.Main{Func: asks.Main}, "images"),
	}
	for name, s := range all {
		s.Duration, s.Settle = time.Second, time.Second
		s.Generate = func(*harness.Client) linearizability.Op {
			return linearizability.Op{Kind: linearizability.Get, Key: "x"}
		}
		s.Do = func(ctx context.Context, c *harness.Client, o *linearizability.Op) error {
			if asks.InTest() != "true" {
				return errors.New("the client is no test")
			}
			return s.Workload.Do(ctx, c, o)
		}
		s.Check = func([]linearizability.Op) string { return "" }
		all[name] = s
	}
	return all
}

func TestAnswers(t *testing.T) {
	const asks = "package tribune/harness/testdata/asks may take shortcuts"
	for _, c := range []struct{ system, answer, caveat string }{
		{"package", "false", ""},
		{"package-true", "true", ""},
		{"func", "true", asks},
		{"func-false", "false", ""},
		{"library", "true", asks},
		{"library-false", "false", ""},
		{"images", "[gif jpeg png]", ""},
	} {
		r, err := systems().Run(t.Context(), harness.Case{System: c.system, Seed: 1})
		if err != nil || r.Problem != "" {
			t.Fatalf("Run(%s): problem = %q, %v; want none", c.system, r.Problem, err)
		}
		answer, caveats := r.History[len(r.History)-1].Seen, strings.Join(r.Caveats, "\n")
		if answer != c.answer || !strings.Contains(caveats, c.caveat) || c.caveat == "" && caveats != "" {
			t.Errorf("Run(%s): answer = %q, caveats = %q; want %q and %q (empty: none)", c.system, answer, caveats, c.answer, c.caveat)
		}
	}
}
