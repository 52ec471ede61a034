package harness

import (
	"context"
	"testing"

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
	s := subject{all: all, system: system, name: "any"}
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
