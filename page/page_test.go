package page_test

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"
	"time"

	"tribune/linearizability"
	"tribune/page"
	"tribune/sim/trace"
)

func traceOf(t *testing.T, events ...trace.Event) *bytes.Buffer {
	t.Helper()
	var b bytes.Buffer
	r := trace.NewRecording(&b, 0)
	for _, e := range events {
		r.Record(e)
	}
	if err := r.Flush(); err != nil {
		t.Fatal(err)
	}
	return &b
}

func serverRole(string) string { return "server" }

func TestEmptyRunHasEmptyLists(t *testing.T) {
	d, err := page.Build(page.Run{Role: serverRole}, traceOf(t))
	if err != nil {
		t.Fatal(err)
	}
	b, err := json.Marshal(d)
	if err != nil {
		t.Fatal(err)
	}
	// "lives" holds the states of processes, and "reigns" the roles of nodes.
	for _, list := range []string{"verdicts", "nodes", "faults", "lives", "reigns", "clocks", "texts", "replay"} {
		if !strings.Contains(string(b), `"`+list+`":[]`) {
			t.Errorf("Build() of an empty run = %s, want %s to be []", b, list)
		}
	}
}

func TestUnfinishedFaultLastsUntilEnd(t *testing.T) {
	r := page.Run{
		Role: serverRole, Facts: page.Facts{Virtual: int64(3 * time.Second)},
		Faults: []page.Injection{{At: time.Second, Nodes: []string{"b", "unknown"}}},
	}
	d, err := page.Build(r, traceOf(t, trace.Event{
		Node: "a", Kind: trace.Life, Text: "start 1",
	}, trace.Event{Node: "b", Kind: trace.Life, Text: "start 1"}))
	if err != nil {
		t.Fatal(err)
	}
	if f := d.Faults[0]; f.Until != int64(3*time.Second) || len(f.Nodes) != 1 || d.Nodes[f.Nodes[0]].Name != "b" {
		t.Errorf("fault = %+v, nodes = %+v; want it to last until 3s on node b", f, d.Nodes)
	}
}

func TestOpDescriptions(t *testing.T) {
	const ok = linearizability.OK
	for want, o := range map[string]linearizability.Op{
		"get k: nothing, done": {Kind: linearizability.Get, Key: "k", Outcome: ok},
		"get k (stale): v at index 7, done": {
			Kind: linearizability.Get, Mode: "stale", Key: "k", Outcome: ok, Found: true, Seen: "v", SeenAt: 7,
		},
		"get k: , unknown": {
			Kind: linearizability.Get, Key: "k", Outcome: linearizability.Unknown,
		},
		"put k = v: , refused": {
			Kind: linearizability.Put, Key: "k", Value: "v", Outcome: linearizability.Failed,
		},
		"put k = v if its index is 7: , condition not met": {
			Kind: linearizability.CAS, Key: "k", Value: "v", Index: 7, Outcome: ok,
		},
		"delete k if its index is 7: , done": {
			Kind: linearizability.DeleteCAS, Key: "k", Index: 7, Outcome: ok, Done: true,
		},
		"add = job: , done": {Kind: "add", Value: "job", Outcome: ok},
		"take: job, done":   {Kind: "take", Seen: "job", Outcome: ok},
	} {
		p := page.OfKey("client1", o)
		if got := p.What + ": " + p.Answer + ", " + p.Outcome; got != want {
			t.Errorf("OfKey(%+v) = %q, want %q", o, got, want)
		}
	}
}

func TestStatesHaveTheirRelease(t *testing.T) {
	var events []trace.Event
	for i, text := range []string{"release v1", "start 1", "pause", "resume", "kill", "release current", "start 2"} {
		events = append(events, trace.Event{At: time.Duration(i), Node: "a", Kind: trace.Life, Text: text})
	}
	d, err := page.Build(page.Run{Role: serverRole, Facts: page.Facts{Virtual: 10}}, traceOf(t, events...))
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, s := range d.Lives {
		got = append(got, s.State+" "+s.Release)
	}
	if got, want := strings.Join(got, ", "), "up v1, paused v1, up v1, down v1, up current"; got != want {
		t.Errorf("Build(): states = %s, want %s", got, want)
	}
}
