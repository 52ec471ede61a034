package harness_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"tribune/harness"
	"tribune/impl/host"
	"tribune/linearizability"
	"tribune/sim/nemesis"
)

const settleHint = "; if the system needs more time, raise System.Settle"

// agreeCases are two-node systems with one request in Agree. Each entry has the responses of both nodes, and the
// expected problem.
var agreeCases = map[string]struct {
	respond func(c *harness.Client, o *linearizability.Op) error
	problem string
}{
	"responses-agree": {func(*harness.Client, *linearizability.Op) error { return nil }, ""},
	"responses-differ": {func(c *harness.Client, o *linearizability.Op) error {
		o.Seen, o.Found = "x"+c.At, true
		return nil
	}, "the nodes disagree in the end: get all returns xa on a, and xb on b" + settleHint},
	"versions-are-equal": {func(c *harness.Client, o *linearizability.Op) error {
		o.Seen, o.Found, o.SeenAt = "x"+c.At, true, 7
		return nil
	}, "the nodes have diverged in the end: get all returns xa on a, and xb on b, both at version 7"},
	"versions-differ": {func(c *harness.Client, o *linearizability.Op) error {
		o.Seen, o.Found, o.SeenAt = "x"+c.At, true, map[string]uint64{"a": 7, "b": 5}[c.At]
		return nil
	}, "a node lags in the end: get all returns xa on a, and xb on b; b is at version 5, and a at 7" + settleHint},
	"node-b-lacks-key": {func(c *harness.Client, o *linearizability.Op) error {
		if c.At == "a" {
			o.Seen, o.Found = "x", true
		}
		return nil
	}, "the nodes disagree in the end: get all returns x on a, and nothing on b" + settleHint},
	"long-responses-differ": {func(c *harness.Client, o *linearizability.Op) error {
		o.Seen, o.Found = strings.Repeat("x", 200)+c.At+strings.Repeat("y", 200), true
		return nil
	}, "the nodes disagree in the end: get all returns ..." + strings.Repeat("x", 20) + "a" + strings.Repeat("y", 79) +
		"... on a, and ..." + strings.Repeat("x", 20) + "b" + strings.Repeat("y", 79) + "... on b" + settleHint},
	"node-b-returns-errors": {func(c *harness.Client, _ *linearizability.Op) error {
		if c.At == "b" {
			return errors.New("no response")
		}
		return nil
	}, "a node does not respond in the end: get all on b: no response" + settleHint},
	"requests-need-retries": {func(c *harness.Client, _ *linearizability.Op) error {
		if c.Operations%3 != 0 {
			return errors.New("not yet")
		}
		return nil
	}, ""},
}

// agreeSystems returns the systems of the tests of System.Agree.
func agreeSystems() harness.Systems {
	all := harness.Systems{
		"replica-stays-behind": primaryBackup(0),
		"replica-catches-up":   primaryBackup(3700 * time.Millisecond),
	}
	for name, c := range agreeCases {
		all[name] = harness.System{
			Nodes: []string{"a", "b"}, Clients: 1, Duration: time.Second, Settle: time.Second,
			Program:  program(func(ctx context.Context, h host.Host) error { return serveRegister(h, func() {}, ctx) }),
			Generate: func(*harness.Client) linearizability.Op { return linearizability.Op{Kind: "get", Key: "one"} },
			Do: func(_ context.Context, client *harness.Client, o *linearizability.Op) error {
				if o.Key == "one" {
					return nil
				}
				return c.respond(client, o)
			},
			Faults: nemesis.Mix{Kinds: []string{}},
			Agree:  []linearizability.Op{{Kind: "get", Key: "all"}},
		}
	}
	return all
}

func TestNodesMustAgreeInTheEnd(t *testing.T) {
	for name, c := range agreeCases {
		r, err := systems().Run(t.Context(), harness.Case{System: name, Seed: 1})
		if err != nil || r.Problem != c.problem {
			t.Errorf("Run(%s): problem = %q, %v; want %q", name, r.Problem, err, c.problem)
			continue
		}
		if last := r.History[len(r.History)-1]; last.Key != "all" || last.ServedBy != "b" || last.Client != 2 {
			t.Errorf("Run(%s): last operation = %+v, want client 2's read of all on b", name, last)
		}
	}
}

// primaryBackup returns a system with a primary, a, and a backup, b, which misses the writes between 1 s and 2 s. If
// repairAt is not 0, b gets the primary's value at that time. Runs do not share the map of values, because each run is
// a separate process.
func primaryBackup(repairAt time.Duration) harness.System {
	values := map[string]string{}
	return harness.System{
		Nodes: []string{"a", "b"}, Clients: 1, Duration: 4 * time.Second, Settle: time.Second,
		Program: program(func(ctx context.Context, _ host.Host) error {
			if repairAt > 0 {
				time.Sleep(repairAt)
				values["b"] = values["a"]
			}
			<-ctx.Done()
			return nil
		}),
		Generate: generate,
		Do: func(_ context.Context, c *harness.Client, o *linearizability.Op) error {
			if o.Kind == linearizability.Get {
				o.Found, o.Seen = true, values[c.At]
				return nil
			}
			if values["a"] = o.Value; time.Now().Second() != 1 {
				values["b"] = o.Value
			}
			return nil
		},
		Check: func(history []linearizability.Op) string {
			if i := slices.IndexFunc(history, func(o linearizability.Op) bool { return o.Client == 2 }); i != len(history)-2 {
				return "the first Agree request is not the second to last operation of the history"
			}
			return ""
		},
		Agree: []linearizability.Op{{Kind: linearizability.Get, Key: "register"}},
	}
}

func TestNodesAreComparedBeforeWritesResume(t *testing.T) {
	partition := nemesis.Fault{Kind: "partition", Shape: "halves"}
	partition.At.Duration, partition.For.Duration = time.Second, time.Second
	for system, want := range map[string]string{
		"replica-stays-behind": "the nodes disagree after the faults: get register returns client1-",
		"replica-catches-up":   "", // the nodes differ at first, and agree when they are queried again
	} {
		r, err := systems().Run(t.Context(), harness.Case{System: system, Seed: 1, Faults: []nemesis.Fault{partition}})
		if err != nil || !strings.HasPrefix(r.Problem, want) || want == "" && r.Problem != "" {
			t.Errorf("Run(%s): problem = %q, %v; want prefix %q (if empty, no problem)", system, r.Problem, err, want)
		}
		for _, a := range r.Anomalies {
			if o := r.History[a.Ops[0]]; o.ServedBy != "b" || o.Call != a.At {
				t.Errorf("Run(%s): anomaly %+v refers to %+v, want a read from b at that time", system, a, o)
			}
		}
	}
}
