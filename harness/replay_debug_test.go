package harness_test

import (
	"context"
	"io"
	"log/slog"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"tribune/harness"
	"tribune/impl/host"
	"tribune/sim"
	"tribune/sim/nemesis"
	"tribune/sim/trace"
)

// alternateLeaders gives a system two nodes that lead in turn, for three seconds each. Both nodes serve
// requests.
func alternateLeaders(s *harness.System) {
	s.Nodes = []string{"m", "n"}
	leads := func(node string) (term uint64, leads bool) {
		term = 1 + uint64(time.Now().Second()/3)
		return term, s.Nodes[term%2] == node
	}
	s.State = func(node string) harness.State {
		term, leader := leads(node)
		state := harness.State{Details: map[string]any{"name": node, "term": term}}
		if leader {
			state.Role = "leader"
			state.Term = term
		}
		return state
	}
	s.Roles = map[string]func() string{"leader": nil}
	s.Faults.Triggers = append(nemesis.Triggers(), nemesis.Trigger{
		Name: "elected", About: "becomes the leader", Event: nemesis.EventMatch{Kind: trace.Log, Text: `new term leads=true`},
	})
	s.Program = func(node string) sim.Program {
		return func(ctx context.Context, h host.Host, log *slog.Logger) error {
			go func() {
				for term, wasLeader := leads(node); ctx.Err() == nil; time.Sleep(time.Second / 100) {
					if current, leader := leads(node); current != term || leader != wasLeader {
						log.Info("new term", "leads", leader)
						term, wasLeader = current, leader
					}
				}
			}()
			return serveRegister(h, func() {}, ctx)
		}
	}
}

func TestStateIsRecorded(t *testing.T) {
	kill := nemesis.Fault{Kind: "kill", Target: "leader"}
	kill.At.Duration = 4 * time.Second
	var page strings.Builder
	r, err := systems().Replay(t.Context(), harness.Case{System: "elected", Seed: 1, Faults: []nemesis.Fault{kill}},
		harness.ReplayOptions{Page: &page})
	if err != nil {
		t.Fatal(err)
	}
	if len(r.Faults) != 1 || !slices.Equal(r.Faults[0].Nodes, []string{"m"}) {
		t.Errorf("Replay().Faults = %+v, want one on the leader, m", r.Faults)
	}
	var leaders []string
	for _, iv := range r.Roles {
		leaders = append(leaders, iv.Node)
		if iv.Role != "leader" || iv.Until <= iv.At {
			t.Errorf("Replay().Roles has %+v, want leader for a positive duration", iv)
		}
	}
	// m is killed in its term, and leads again after its restart.
	if got := strings.Join(leaders, " "); !strings.HasPrefix(got, "n m m n m") {
		t.Errorf("Replay(): leaders = %s, want the prefix n m m n m", got)
	}
	for _, want := range []string{`"term":2,"role":"leader"`,
		`For 10s, faults are injected:\n      4.000s  kill -9 of the current leader`} {
		if !strings.Contains(page.String(), want) {
			t.Errorf("Replay() wrote a page that does not contain %s", want)
		}
	}
}

func TestFaultAtCustomTrigger(t *testing.T) {
	kill := nemesis.Fault{Kind: "kill", Target: "here", Aim: nemesis.TriggerCondition{On: "elected", Nth: 2}}
	kill.After.Duration = time.Second
	r, err := systems().Run(t.Context(), harness.Case{System: "elected", Seed: 1, Faults: []nemesis.Fault{kill}})
	if err != nil {
		t.Fatal(err)
	}
	if len(r.Faults) != 1 || r.Faults[0].At.Round(time.Second/10) != 7*time.Second || r.Faults[0].Nodes[0] != "n" {
		t.Errorf("Run().Faults = %+v, want one on n at 7s, a second after the second election", r.Faults)
	}
}

func TestCaseEnvironmentSetsRateAndClockSkew(t *testing.T) {
	c := harness.Case{System: "elected", Seed: 1}
	c.Network = "wan"
	c.Skew.Duration = time.Hour
	c.Sync.Duration = time.Millisecond
	c.Every.Duration = time.Second
	c.Schedule.Kind = "pct"
	var page strings.Builder
	r, err := systems().Replay(t.Context(), c, harness.ReplayOptions{Page: &page})
	if err != nil {
		t.Fatal(err)
	}
	if len(r.History) > 60 || r.Fingerprint == "" {
		t.Errorf("Replay(): %d operations, fingerprint %q; want at most 60, and a fingerprint", len(r.History),
			r.Fingerprint)
	}
	if !regexp.MustCompile(`"clocks":\[\{"node":0,"at":0,"offset":-?[1-9]`).MatchString(page.String()) {
		t.Error("Replay() with a skew of 1h wrote a page without a clock offset, want one for node 0")
	}
}

// debugOutput returns the output of the debugger's commands on a case.
func debugOutput(t *testing.T, c harness.Case, commands ...string) string {
	t.Helper()
	var out strings.Builder
	if err := systems().Debug(t.Context(), c, strings.NewReader(strings.Join(commands, "\n")), &out); err != nil {
		t.Errorf("Debug() failed: %v\n%s", err, out.String())
	}
	return out.String()
}

func TestDebug(t *testing.T) {
	pause := nemesis.Fault{Kind: "pause", Target: "n"}
	pause.At.Duration = 4 * time.Second
	pause.For.Duration = 4 * time.Second
	c := harness.Case{System: "elected", Seed: 1, Faults: []nemesis.Fault{pause}}
	got := debugOutput(t, c, "goto 3.5s", "nodes", "where", "state m", "goroutines n Accept", "files n", "goto 5s", "nodes",
		"faults", "prev process-start", "until kind=op and text~put", "quit")
	for _, want := range []string{
		"m     running  leader  2     1", "n     running  -       -     1", // at 3.5 s
		"m was the last to become leader, at 3s, in term 2",
		`"name": "m"`, "harness_test.serveRegister", "FILE", "n     paused", "n is paused", "hits the trigger process-start",
		"put register",
	} {
		if !strings.Contains(got, want) {
			t.Errorf("the output of Debug() lacks %q:\n%s", want, got)
		}
	}
}

func TestDebugRunWithoutResult(t *testing.T) {
	got := debugOutput(t, harness.Case{System: "execs", Seed: 1}, "list")
	if !strings.Contains(got, "node n leaves the simulated world") || !strings.Contains(got, "start 1") {
		t.Errorf("list printed %q, want the cause of the abort and the start event", got)
	}
}

func TestDebugReportsFailedCommand(t *testing.T) {
	if err := systems().Debug(t.Context(), harness.Case{System: "right", Seed: 1}, strings.NewReader("nodse"),
		io.Discard); err == nil || !strings.Contains(err.Error(), "nodse") {
		t.Errorf("Debug(nodse) = %v, want an error that names the command", err)
	}
	if err := systems().Debug(t.Context(), harness.Case{System: "rihgt"}, nil, io.Discard); err == nil ||
		!strings.Contains(err.Error(), `did you mean "right"`) {
		t.Errorf("Debug() of the system rihgt = %v, want an error that suggests right", err)
	}
}
