package harness

import (
	"context"
	"os/exec"
	"strings"
	"testing"
	"time"

	"tribune/internal/testenv"
	"tribune/linearizability"
	"tribune/sim"
)

// A fault with a connection trigger may target the peer. That target becomes invalid if a variation
// changes the trigger to one without a peer.
func TestLongVariedCasesAreValid(t *testing.T) {
	testenv.Long(t)
	all := Systems{"any": {
		Nodes:    []string{"a", "b"},
		Program:  func(string) sim.Program { return nil },
		Generate: func(*Client) linearizability.Op { return linearizability.Op{} },
		Do:       func(context.Context, *Client, *linearizability.Op) error { return nil },
		Roles:    map[string]func() string{"leader": func() string { return "" }},
	}}
	system, err := all.get("any")
	if err != nil {
		t.Fatal(err)
	}
	s := generatorOf(system, Bounds{})
	for number := range uint64(100) {
		c, other := s.Fresh(number), s.Fresh(number+1)
		for n := range uint64(20) {
			if err := system.validateCase(c); err != nil {
				t.Fatalf("validateCase(%s) = %v, want nil", oneLine(c), err)
			}
			c, other = s.Vary(100+20*number+n, c, other), c
		}
	}
}

func TestCampaignInputFollowsTheSystem(t *testing.T) {
	testCampaignInput(t, []systemChange{
		{"Clients", func(s *System) { s.Clients = 7 }, true},
	})
}

func TestLongCampaignInputFollowsTheSystem(t *testing.T) {
	testenv.Long(t)
	testCampaignInput(t, []systemChange{
		{"Duration", func(s *System) { s.Duration = time.Minute }, true},
		{"Faults", func(s *System) { s.Faults.Kinds = []string{"kill"} }, true},
		{"Strict", func(s *System) { s.Strict = true }, false}, // each run takes it from the System
	})
}

// A systemChange sets one field of a System.
type systemChange struct {
	field  string
	change func(*System)
	want   bool // whether the input of a campaign changes
}

func testCampaignInput(t *testing.T, changes []systemChange) {
	inputAfter := func(change func(*System)) string {
		s := System{
			Nodes:   []string{"a", "b"},
			Keys:    []string{"x"},
			Program: func(string) sim.Program { return nil },
			Do:      func(context.Context, *Client, *linearizability.Op) error { return nil },
		}
		change(&s)
		s, err := Systems{"any": s}.get("any")
		if err != nil {
			t.Fatal(err)
		}
		return generatorOf(s, Bounds{}).input()
	}
	before := inputAfter(func(*System) {})
	for _, c := range changes {
		if got := inputAfter(c.change) != before; got != c.want {
			t.Errorf("input() changes with System.%s: %t, want %t", c.field, got, c.want)
		}
	}
}

func TestKilledRunNamesMemory(t *testing.T) {
	for script, want := range map[string]bool{"kill -KILL $$": true, "kill -TERM $$": false, "exit 9": false} {
		err := subject{}.withAdvice(t.Context(), Case{}, exec.CommandContext(t.Context(), "sh", "-c", script).Run())
		if got := strings.Contains(err.Error(), "Search.Parallel"); got != want {
			t.Errorf("withAdvice() after %q = %v, want advice on memory: %t", script, err, want)
		}
	}
}
