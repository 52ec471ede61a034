package harness_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"tribune/harness"
	"tribune/internal/testenv"
	"tribune/linearizability"
	"tribune/sim"
	"tribune/sim/nemesis"
)

// compactsBadly serves a register from a file. The request "compact" removes the file before it writes it again.
func compactsBadly() {
	l, err := net.Listen("tcp", ":1")
	must(err)
	if name, _ := os.Hostname(); name == "b" {
		fmt.Println("leading in term 7")
	} else {
		fmt.Println("leading in term 8\nstepping down")
	}
	for {
		c, err := l.Accept()
		must(err)
		b := make([]byte, 64)
		n, _ := c.Read(b)                // after an error the request is empty
		value, _ := os.ReadFile("value") // missing at first
		switch request := string(b[:n]); {
		case request == "compact":
			_ = os.Remove("value") // likewise
			time.Sleep(50 * time.Millisecond)
			must(os.WriteFile("value", value, 0o600))
		case strings.HasPrefix(request, "="):
			value = b[1:n]
			must(os.WriteFile("new", value, 0o600))
			must(os.Rename("new", "value"))
		}
		_, _ = c.Write(append([]byte("="), value...)) // the client notices a missing response
		_ = c.Close()
	}
}

// panicsWithALogLine panics as a structured logger does: only its log has the cause, which is the program's argument.
func panicsWithALogLine() {
	defer fmt.Println("closing")
	fmt.Printf("msg=\"cannot join\" error=%q\n", os.Args[1])
	panic("cannot join")
}

func compact(ctx context.Context, o *harness.Operator) error {
	c, err := new(net.Dialer).DialContext(ctx, "tcp", o.Target+":1")
	if err != nil {
		return err
	}
	defer c.Close()
	if _, err := io.WriteString(c, "compact"); err != nil {
		return err
	}
	_, err = c.Read(make([]byte, 1))
	return err
}

func actionSystems() harness.Systems {
	base := harness.System{
		Nodes: []string{"a"}, Generate: generate, Do: doRegister, Duration: 4 * time.Second, Settle: time.Second,
		Main:   func(string) sim.Main { return sim.Main{Func: compactsBadly} },
		Faults: nemesis.Mix{Kinds: []string{"kill"}},
		Actions: []harness.Action{
			{Name: "compact", Do: compact},
		},
	}
	anyHistory := func([]linearizability.Op) string { return "" }

	replaces := base
	replaces.Check = anyHistory
	replaces.Actions = []harness.Action{{
		Name: "replace",
		Do:   func(_ context.Context, o *harness.Operator) error { o.Wipe(); return nil },
		Undo: func(ctx context.Context, o *harness.Operator) error { o.Start(); return compact(ctx, o) },
	}, {
		Name: "stick",
		Do:   compact,
		Undo: func(context.Context, *harness.Operator) error { return errors.New("stuck") },
	}}

	logs := base
	logs.Nodes, logs.Check = []string{"a", "b"}, anyHistory
	asks := logs

	// The member b is replaced by one that panics, with what the action has remembered as its argument.
	joins := logs
	joins.Actions = []harness.Action{{
		Name: "rejoin",
		Do:   func(_ context.Context, o *harness.Operator) error { o.Memory = o.At; o.Stop(); return nil },
		Undo: func(_ context.Context, o *harness.Operator) error {
			o.SetMain(sim.Main{Func: panicsWithALogLine, Args: []string{fmt.Sprint("no route to ", o.Memory)}})
			return nil
		},
	}}

	logs.RoleLines = map[string]string{"leader": `leading in term (?P<term>\d+)`, "": "stepping down"}
	asks.Roles = map[string]func() string{"leader": nil}
	asks.AskState = func(ctx context.Context, c *harness.Client) (harness.State, error) {
		err := doRegister(ctx, c, &linearizability.Op{Kind: linearizability.Get})
		if c.At == "b" {
			return harness.State{Role: "leader", Term: 7}, err
		}
		return harness.State{}, err
	}
	return harness.Systems{"compacts": base, "replaces": replaces, "joins": joins,
		"role in the log": logs, "role by request": asks}
}

func runWith(t *testing.T, system string, faults ...nemesis.Fault) harness.Result {
	t.Helper()
	r, err := systems().Run(t.Context(), harness.Case{System: system, Seed: 1, Faults: faults})
	if err != nil {
		t.Fatalf("Run(%s with %+v) = %v", system, faults, err)
	}
	return r
}

func seconds(n time.Duration) nemesis.Duration { return nemesis.Duration{Duration: n * time.Second} }

func TestLongSearchAimsACrashIntoAnAction(t *testing.T) {
	testenv.Long(t)
	bounds := harness.Bounds{Actions: [2]int{2, 3}, Exclude: []harness.Hazard{harness.FileCrashes}}
	found, err := systems().Find(t.Context(), "compacts", harness.Search{Last: 200, Bounds: bounds})
	if err != nil || found == nil {
		t.Fatalf("Find() = %v, %v; want the value that a kill during a compaction loses", found, err)
	}
	var kinds []string
	for _, f := range found.Smallest.Case.Faults {
		kinds = append(kinds, f.Kind)
	}
	if slices.Sort(kinds); !slices.Equal(slices.Compact(kinds), []string{"compact", "kill"}) {
		t.Errorf("the shrunk case has the kinds %q, want compact and kill", kinds)
	}
}

func TestActionKeepsItsTargetDownUntilItIsUndone(t *testing.T) {
	r := runWith(t, "replaces",
		nemesis.Fault{Kind: "replace", Target: "a", At: seconds(1), For: seconds(1)},
		nemesis.Fault{Kind: "replace", Target: "a", At: nemesis.Duration{Duration: 1500 * time.Millisecond}, For: seconds(1)})
	if r.Problem != "" || !strings.Contains(r.Faults[1].Description(), "the operator is busy") {
		t.Errorf("Run() has the problem %q and the second action %q; want none, and a busy operator", r.Problem,
			r.Faults[1].Description())
	}
	for _, o := range r.History {
		isDown := o.Call > time.Second && o.Return < 2*time.Second
		isUp := o.Call > 3500*time.Millisecond
		if succeeded := o.Outcome == linearizability.OK; isDown && succeeded || isUp && !succeeded {
			t.Errorf("an operation from %v to %v has the outcome %s; want the node down from 1s to 2s", o.Call, o.Return, o.Outcome)
		}
	}
}

func TestActionChangesTheProgramOfItsTarget(t *testing.T) {
	r := runWith(t, "joins", nemesis.Fault{Kind: "rejoin", Target: "b", At: seconds(1), For: seconds(1)})
	if want := `cannot join; it logged: msg="cannot join" error="no route to a"`; !strings.HasSuffix(r.Problem, want) {
		t.Errorf("Run() has the problem %q, want one that ends with %q", r.Problem, want)
	}
}

func TestDescriptionNamesTheActionThatAKillInterrupted(t *testing.T) {
	r := runWith(t, "compacts",
		nemesis.Fault{Kind: "compact", Target: "a", At: seconds(1)},
		nemesis.Fault{Kind: "kill", Target: "a", At: nemesis.Duration{Duration: 1020 * time.Millisecond}, For: seconds(1)},
		nemesis.Fault{Kind: "kill", Target: "a", At: seconds(3), For: seconds(1)})
	if len(r.Kills) != 2 || r.Kills[0].Action != "compact" || r.Kills[1].Action != "" {
		t.Fatalf("Run() has the kills %+v, want one during the compaction, and one after it", r.Kills)
	}
	r.Problem = "any" // whether a client notices the loss depends on the seed
	r.Anomalies = nil
	if want := "killed at 1.020 s:\n  in progress: compact of the operator, since 1.000 s\n"; !strings.Contains(r.Describe(), want) {
		t.Errorf("Describe() =\n%swant %q in it", r.Describe(), want)
	}
}

func TestUndoThatKeepsFailingIsAProblem(t *testing.T) {
	r := runWith(t, "replaces", nemesis.Fault{Kind: "stick", Target: "a", At: seconds(1), For: seconds(1)})
	if !strings.Contains(r.Problem, "undo of stick") {
		t.Errorf("Run() has the problem %q, want one with the undo of stick", r.Problem)
	}
}

func TestFaultsTargetARoleFromOutside(t *testing.T) {
	for _, system := range []string{"role in the log", "role by request"} {
		r := runWith(t, system, nemesis.Fault{Kind: "kill", Target: "leader", At: seconds(1), For: seconds(1)})
		if len(r.Faults) != 1 || !slices.Equal(r.Faults[0].Nodes, []string{"b"}) {
			t.Errorf("%s: the faults are %+v, want a kill of b", system, r.Faults)
		}
		if len(r.Roles) != 2 || r.Roles[0].Term != 7 || r.Roles[0].Until > 1100*time.Millisecond || r.Roles[1].At < 2*time.Second {
			t.Errorf("%s: the roles are %+v, want b as the leader in term 7 before the kill, and after its restart", system, r.Roles)
		}
	}
}

func TestInvalidActionsAndRoles(t *testing.T) {
	for want, change := range map[string]func(*harness.System){
		"needs a Name and Do":    func(s *harness.System) { s.Actions = []harness.Action{{Name: "x"}} },
		"or of a kind of fault":  func(s *harness.System) { s.Actions = []harness.Action{{Name: "kill", Do: compact}} },
		"one word in lower case": func(s *harness.System) { s.Actions = []harness.Action{{Name: "add member", Do: compact}} },
		`role "leader"`:          func(s *harness.System) { s.RoleLines = map[string]string{"leader": "("} },
		"more than one of": func(s *harness.System) {
			s.RoleLines = map[string]string{"leader": "x"}
			s.State = func(string) harness.State { return harness.State{} }
		},
	} {
		s := actionSystems()["compacts"]
		change(&s)
		if _, err := (harness.Systems{"x": s}).Run(t.Context(), harness.Case{System: "x"}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Run() = %v, want an error with %q", err, want)
		}
	}
}
