package harness

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"tribune/linearizability"
	"tribune/sim"
	"tribune/sim/nemesis"
	"tribune/sim/trace"
)

// systemWith returns a valid system with one change applied.
func systemWith(change func(*System)) Systems {
	s := System{
		Nodes:    []string{"a"},
		Program:  func(string) sim.Program { return nil },
		Generate: func(*Client) linearizability.Op { return linearizability.Op{} },
		Do:       func(context.Context, *Client, *linearizability.Op) error { return nil },
	}
	change(&s)
	return Systems{"s": s}
}

func TestInvalidFieldsAreRefused(t *testing.T) {
	event := nemesis.EventMatch{Kind: trace.Log}
	triggers := func(all ...nemesis.Trigger) func(*System) { return func(s *System) { s.Faults.Triggers = all } }
	needsLine := nemesis.Trigger{Name: "logged", Takes: "line!"}
	for want, change := range map[string]func(*System){
		"Clients is -1, and must be between 0 and 254":        func(s *System) { s.Clients = -1 },
		"Clients is 255, and must be":                         func(s *System) { s.Clients = 255 },
		"Every is -1s, and must not be negative":              func(s *System) { s.Every = -time.Second },
		"Timeout is -1s":                                      func(s *System) { s.Timeout = -time.Second },
		"Duration is -1s":                                     func(s *System) { s.Duration = -time.Second },
		"Settle is -1s":                                       func(s *System) { s.Settle = -time.Second },
		"Faults.Percent is -5, and must be between 0 and 100": func(s *System) { s.Faults.Percent = -5 },
		"Faults.Links is 500":                                 func(s *System) { s.Faults.Links = 500 },
		"Faults.Percent is 500":                               func(s *System) { s.Faults.Percent = 500 },
		"Faults.Triggered is 101":                             func(s *System) { s.Faults.Triggered = 101 },
		"Faults.Together is -1":                               func(s *System) { s.Faults.Together = -1 },
		`Faults.DiskOperations: no operation is called "reads"`: func(s *System) {
			s.Faults.DiskOperations = []string{"reads"}
		},
		"Faults.DiskOperations applies to disk-error": func(s *System) {
			s.Faults.Kinds = []string{"kill"}
			s.Faults.DiskOperations = []string{"read"}
		},
		"Faults.Shapes applies to partitions": func(s *System) {
			s.Faults.Kinds = []string{"kill"}
			s.Faults.Shapes = []string{"ring"}
		},
		"Faults.Triggered is 30, but Faults.Triggers is empty": func(s *System) {
			s.Faults.Triggered = 30
			s.Faults.Triggers = []nemesis.Trigger{}
		},
		`no trigger is called "process-strat"; there are `: triggers(nemesis.Trigger{Name: "process-strat"}),
		"System.Accept[0] needs a Kind":                    func(s *System) { s.Accept = []Accepted{{Kind: "gap"}} },
		`goal "snapshot" needs a Line or Reached`:          func(s *System) { s.Goals = []Goal{{Name: "snapshot"}} },
		`two goals are called "x"`:                         func(s *System) { s.Goals = []Goal{{Name: "x", Line: "a"}, {Name: "x", Line: "b"}} },
		`trigger "x": error parsing regexp`:                func(s *System) { s.Goals = []Goal{{Name: "x", Line: "("}} },
		"no fault can be generated for these triggers":     triggers(needsLine),
		`trigger "": it needs a name`:                      triggers(nemesis.Trigger{Event: event}),
		`trigger "x": two triggers have this name`: triggers(nemesis.Trigger{Name: "x", Event: event},
			nemesis.Trigger{Name: "x", Event: event}),
		"Agree needs at least two nodes":            func(s *System) { s.Agree = []linearizability.Op{{Kind: "get"}} },
		`role "leader" needs a name and a function`: func(s *System) { s.Roles = map[string]func() string{"leader": nil} },
		"it has both a Check and Anomalies": func(s *System) {
			s.Check = func([]linearizability.Op) string { return "" }
			s.Anomalies = func([]linearizability.Op) []linearizability.Anomaly { return nil }
		},
	} {
		if _, err := systemWith(change).Find(t.Context(), "s", Search{}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Find() = %v, want an error containing %q", err, want)
		}
	}
}

// For a case that was read from a file, a validation error names the line of its cause.
func TestErrorInFileNamesItsLine(t *testing.T) {
	for text, want := range map[string]string{
		"seed: 1\nsystem: left":             `:2: there is no system "left"`,
		"system: s\nclients: 500":           ":2: clients is 500, and must be ",
		"system: s\nseed: 1\nduration: -1s": ":3: duration is -1s, and must not be ",
		"system: s\nnetwork: wlan":          `:2: no network model is called "wlan"`,
		"system: s\nfaults:\n  - {kind: kill, target: a}\n  - kind: kill\n    target: m": `:5: fault 2: target: there is no server "m"`,
		"system: s\nfaults:\n  - kind: partitoin":                                        `:3: fault 1: `,
		"system: s\nsede: 1": `:2: `,
	} {
		file := filepath.Join(t.TempDir(), "case.yaml")
		if err := os.WriteFile(file, []byte(text+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		c, err := Load(file)
		if err == nil {
			_, err = systemWith(func(*System) {}).Run(t.Context(), c)
		}
		if err == nil || !strings.HasPrefix(err.Error(), file+want) {
			t.Errorf("Load and Run of %q = %v, want an error with the prefix %q", text, err, file+want)
		}
	}
}

func TestInvalidSearchesAreRefused(t *testing.T) {
	for want, search := range map[string]Search{
		"no case from 200 to 100":                {First: 200, Last: 100},
		"Search.Parallel is -2":                  {Parallel: -2},
		"system_validate.go is a file, and not ": {Folder: "system_validate.go"},
		"Bounds.Clients is [5 3]":                {Bounds: Bounds{Clients: [2]int{5, 3}}},
		"Bounds.Every is [0s 1s]":                {Bounds: Bounds{Every: [2]time.Duration{0, time.Second}}},
		"Bounds.Faults is [0 101]":               {Bounds: Bounds{Faults: [2]int{0, 101}}},
		`no network model is called "wlan"`:      {Bounds: Bounds{Network: []string{"wlan"}}},
		`"pcb" is not one of`:                    {Bounds: Bounds{Schedule: []string{"pcb"}}},
	} {
		_, err := systemWith(func(*System) {}).Find(t.Context(), "s", search)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Find(%+v) = %v, want an error containing %q", search, err, want)
		}
	}
}

func TestSearchEndsBeforeTestDeadline(t *testing.T) {
	ctx, cancel := withTestDeadline(context.Background())
	defer cancel()
	searchEnd, hasSearchEnd := ctx.Deadline()
	testEnd, hasTestEnd := t.Deadline()
	if hasSearchEnd != hasTestEnd || hasTestEnd && !searchEnd.Before(testEnd) {
		t.Errorf("withTestDeadline(): deadline = %v, want one before the test's deadline %v (none if that is zero)",
			searchEnd, testEnd)
	}
}

func TestGeneratedFaultsFollowTheMix(t *testing.T) {
	type condition func(triggered, faults int) bool
	var (
		someTriggered condition = func(triggered, faults int) bool { return triggered > 0 && triggered < faults/2 }
		allTriggered  condition = func(triggered, faults int) bool { return faults > 0 && triggered == faults }
		noneTriggered condition = func(triggered, faults int) bool { return faults > 0 && triggered == 0 }
		noFaults      condition = func(_, faults int) bool { return faults == 0 }
	)
	for name, c := range map[string]struct {
		mix   nemesis.Mix
		holds condition
	}{
		"some, but under half, have a trigger":        {nemesis.Mix{}, someTriggered},
		"all have a trigger":                          {nemesis.Mix{Triggered: 100}, allTriggered},
		"none has a trigger":                          {nemesis.Mix{Triggers: []nemesis.Trigger{}}, noneTriggered},
		"some, but under half, have a listed trigger": {nemesis.Mix{Triggers: nemesis.Triggers()}, someTriggered},
		"no faults": {nemesis.Mix{Kinds: []string{}}, noFaults},
	} {
		s, err := systemWith(func(s *System) { s.Faults = c.mix }).get("s")
		if err != nil {
			t.Fatal(err)
		}
		triggered, faults := 0, 0
		sub := generatorOf(s, Bounds{})
		for number := range uint64(50) {
			fresh := sub.Fresh(number)
			for _, f := range append(fresh.Faults, sub.Vary(number, fresh, fresh).Faults...) {
				faults++
				if f.On != "" {
					triggered++
				}
			}
		}
		if !c.holds(triggered, faults) {
			t.Errorf("Fresh and Vary generated %d faults, %d of them with a trigger; want: %s", faults, triggered, name)
		}
	}
}
