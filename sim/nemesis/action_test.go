package nemesis_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"tribune/sim/nemesis"
	"tribune/sim/trace"
)

// withActions returns a topology with two actions. Each takes 100 ms, and fails if its target is down then.
func withActions() *nemesis.Topology {
	c := topology()
	c.Kinds = append(c.Kinds,
		nemesis.Action("flush", "%s is flushed", false, 0),
		nemesis.Action("drain", "%s is drained", true, nemesis.ShutsDown))
	c.Points = append(c.Points, nemesis.ActionTrigger())
	return &c
}

func (c *cluster) Operation(_ nemesis.Injection, target, via string) nemesis.Operation {
	try := func(ctx context.Context) error {
		select {
		case <-ctx.Done():
			return errors.New("interrupted")
		case <-time.After(100 * ms):
		}
		if !c.world.Node(target).Running() {
			return errors.New("it is down\nand a second line")
		}
		return nil
	}
	return nemesis.Operation{Try: try, Undo: func() { c.world.Recordf(trace.Op, target, via, "undone") }}
}

// checkActions compares the times and descriptions of the log with want.
func (s *fixture) checkActions(want ...string) {
	var got []string
	for _, l := range s.nemesis.Log() {
		got = append(got, fmt.Sprintf("%v to %v %s", l.At.Truncate(ms), l.Until.Truncate(ms), l.Description()))
	}
	if strings.Join(got, "\n") != strings.Join(want, "\n") {
		s.errorf("Nemesis.Log() =\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

func retries(n int) func(*nemesis.Fault) { return func(f *nemesis.Fault) { f.Retries = n } }

func actionCase(check func(*fixture), faults ...nemesis.Fault) testCase {
	return testCase{topology: withActions(), faults: faults, check: check}
}

func wantActions(want ...string) func(*fixture) { return func(s *fixture) { s.checkActions(want...) } }

func actionCases() map[string]testCase {
	const second = time.Second
	return map[string]testCase{
		"an action is repeated until it succeeds": actionCase(wantActions(
			"500ms to 2.5s kill -9 of n2",
			"1s to 3.3s n2 is flushed, in up to 6 attempts; succeeded for n2 in the 3rd attempt"),
			timed("kill", "n2", 500*ms, 2*second), timed("flush", "n2", second, 0, retries(5))),
		"only the first attempt is interrupted": actionCase(wantActions(
			"1s to 2.11s n1 is flushed, interrupted after 10ms, in up to 2 attempts; succeeded for n1 in the 2nd attempt"),
			timed("flush", "n1", second, 0, retries(1), func(f *nemesis.Fault) { f.Interrupt.Duration = 10 * ms })),
		"a fault is aimed into an action": actionCase(wantActions(
			"1s to 1.1s n3 is flushed; failed for n3: it is down",
			"1.05s to 2.05s kill -9 of n3, on action-begins"),
			timed("flush", "n3", second, 0), fault("kill", "here", "action-begins", second, delay(50*ms))),
		"the end of the fault phase waits for an attempt": actionCase(wantActions(
			"7.95s to 8.05s n1 is flushed; succeeded for n1"),
			timed("flush", "n1", 7950*ms, 0)),
		"the target gets its own command": actionCase(wantActions("1s to 1.1s n1 is flushed, through n1; succeeded for n1"),
			timed("flush", "first", second, 0, func(f *nemesis.Fault) { f.With = "n1" })),
		"a lasting action is undone": actionCase(func(s *fixture) {
			s.checkActions("1s to 4s n1 is drained, through n2; succeeded for n1")
			for _, e := range s.events {
				if e.Text == "undone" && e.Node == "n1" && e.Peer == "n2" && e.At == 4*second {
					return
				}
			}
			s.errorf("the trace has no Undo for n1 through n2 at 4s")
		}, timed("drain", "n1", second, 3*second, func(f *nemesis.Fault) { f.With = "n2" })),
	}
}

func TestCheckOfActions(t *testing.T) {
	for want, f := range map[string]nemesis.Fault{
		"retries: 101 is not between": {Kind: "flush", Target: "n1", Retries: 101},
		"interrupt: 2m":               {Kind: "flush", Target: "n1", Interrupt: nemesis.Duration{Duration: 2 * time.Minute}},
		"needs target":                {Kind: "flush"},
		"takes no retries":            {Kind: "kill", Target: "n1", Retries: 1},
	} {
		if err := withActions().Check(f, time.Minute); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Check(%+v) = %v, want an error with %q", f, err, want)
		}
	}
}

func TestSimplerActions(t *testing.T) {
	action := nemesis.Fault{Kind: "flush", Target: "n1", Retries: 2, Interrupt: nemesis.Duration{Duration: ms}}
	var got []string
	for _, c := range nemesis.Simpler([]nemesis.Fault{action}) {
		got = append(got, fmt.Sprint(c.Case[0].Retries, " ", c.Case[0].Interrupt))
	}
	if want := "0 1ms, 2 0s"; strings.Join(got, ", ") != want {
		t.Errorf("Simpler(%+v) has the retries and interrupts %q, want %s", action, got, want)
	}
}
