package debug

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"tribune/impl/api"
	"tribune/impl/consensus"
	"tribune/scenarios/runner/state"
	"tribune/scenarios/verdict"
	"tribune/sim"
	"tribune/sim/nemesis"
	"tribune/sim/runs/debugger"
	"tribune/sim/runs/snapshots"
	"tribune/sim/simdisk"
	"tribune/sim/simnet"
	"tribune/sim/trace"
)

// fakeRun returns a synthetic run: three servers, with a leader that pauses.
func fakeRun() Recorded {
	sec := func(s float64) time.Duration { return time.Duration(s * float64(time.Second)) }
	return Recorded{
		Events: []trace.Event{
			{At: 0, Node: "s1", Kind: trace.Life, Text: "start 1"},
			{At: 0, Node: "s2", Kind: trace.Life, Text: "start 1"},
			{At: 0, Node: "s10", Kind: trace.Life, Text: "start 1"},
			{At: sec(1), Node: "s1", Peer: "s2", Kind: trace.NetDeliver, Text: "tcp", Size: 120, Sum: 0xabc},
			{At: sec(1.5), Node: "s1", Kind: trace.Log, Text: "INFO election won term=2"},
			{At: sec(1.5), Node: "s1", Peer: "/data/raft/wal", Kind: trace.DiskSync, Size: 4096},
			{At: sec(2), Node: "c1", Kind: trace.Op, Text: "put k1"},
			{At: sec(5), Kind: trace.Fault, Text: "pause s1"},
			{At: sec(5), Node: "s1", Kind: trace.Life, Text: "pause"},
			{At: sec(7), Node: "s2", Kind: trace.Log, Text: "INFO election won term=3"},
			{At: sec(9), Kind: trace.Fault, Text: "over: pause s1"},
			{At: sec(9), Kind: trace.Check, Text: "election safety: s1 and s2 both lead"},
		},
		Result: verdict.Result{
			Leaders: []verdict.Leader{{At: sec(1.55), Term: 2, Server: "s1"}, {At: sec(7.05), Term: 3, Server: "s2"}},
			Passages: []nemesis.Hit{{At: sec(1.5), Point: "elected", Node: "s1"},
				{At: sec(3), Point: "candidate", Node: "s2"}, {At: sec(7), Point: "elected", Node: "s2"}},
			Faults: []verdict.Fault{{At: sec(5), Until: sec(9), Text: "pause s1"}},
		},
	}
}

const goroutineDump = `goroutine 1 [running]:
main.main()
	/src/cmd/main.go:10 +0x1d

goroutine 20 [chan receive (durable), synctest bubble 1, since 0]:
tribune/sim.(*World).wait(...)
	/src/sim/world.go:20 +0x1d

goroutine 21 [select (durable), synctest bubble 1, node s2, since 7000000000]:
github.com/hashicorp/raft.(*Raft).leaderLoop(0xc000123456)
	/mod/github.com/hashicorp/raft@v1.8.0/raft.go:600 +0x65
created by github.com/hashicorp/raft.NewRaft in goroutine 20
	/mod/github.com/hashicorp/raft@v1.8.0/api.go:50 +0x65

goroutine 22 [sync.Mutex.Lock (durable), synctest bubble 1, node s2, since 8000000000]:
sync.(*Mutex).Lock(...)
	/go/src/sync/mutex.go:46
tribune/impl/fsm/kv.get({0xc0, 0x2})
	/src/impl/fsm/kv/kv.go:7 +0x11

goroutine 23 [sync.Mutex.Lock (durable), synctest bubble 1, node s2, since 8500000000]:
sync.(*Mutex).Lock(...)
	/go/src/sync/mutex.go:46
tribune/impl/fsm/kv.get({0xc9, 0x2})
	/src/impl/fsm/kv/kv.go:7 +0x11

goroutine 24 [sync.Mutex.Lock (durable), synctest bubble 1, node s2 (dead), since 100]:
sync.(*Mutex).Lock(...)
	/go/src/sync/mutex.go:46
`

// encodeParts encodes the parts of an agent's state as JSON.
func encodeParts(t *testing.T, all map[string]any) map[string]json.RawMessage {
	t.Helper()
	encoded := map[string]json.RawMessage{}
	for part, v := range all {
		text, err := json.Marshal(v)
		if err != nil {
			t.Fatal(err)
		}
		encoded[part] = text
	}
	return encoded
}

// fakeSnapshot returns the snapshot that the test uses for the events from 7 s on.
func fakeSnapshot(t *testing.T) snapshots.Snapshot {
	t.Helper()
	leaderState := state.Raft{
		Status:   consensus.Status{ID: "id-2", Leader: true, Term: 3, First: 1, Last: 7, Committed: 6, Applied: 6},
		LeaderID: "id-2", LeaderAddress: "10.0.0.2:8300", Group: []string{"10.0.0.1:8300", "10.0.0.2:8300"},
		Stats: map[string]string{"num_peers": "1", "state": "Leader"}, Digest: "d1",
	}
	members := []api.Member{
		{Name: "s1", Addr: "10.0.0.1", Port: 8301, Status: 4},
		{Name: "s2", Addr: "10.0.0.2", Port: 8301, Status: 1, Tags: map[string]string{"role": "consul"}},
	}
	check := api.HealthCheck{Node: "s2", CheckID: "serfHealth", Status: "passing",
		Output: strings.Repeat("alive ", 9), RaftIndex: api.RaftIndex{ModifyIndex: 4}}
	web := api.NodeService{ID: "web1", Service: "web", Port: 80}
	return snapshots.Snapshot{Goroutines: goroutineDump, Nodes: []snapshots.Node{
		{Name: "c1", Running: true, Starts: 1},
		{Name: "s1", Running: true, Paused: true, Starts: 1, Silent: []string{"raft", "local"},
			State: encodeParts(t, map[string]any{state.PartMembers: members})},
		{Name: "s10", Starts: 1, Err: "the disk is full"},
		{
			Name: "s2", Running: true, Starts: 2, Clock: sim.Clock{Skew: time.Minute, Num: 3, Den: 4},
			Files: []simdisk.FileInfo{{Path: "data/a", Size: 10, Durable: 4, Unsynced: 512, Unnamed: true},
				{Path: "data/b", Size: 5, Durable: 5}},
			Sockets: []simnet.Socket{{Protocol: "tcp", State: "established", Local: "10.0.0.2:8300",
				Remote: "10.0.0.1:40000", Peer: "s1", Unsent: 7}},
			State: encodeParts(t, map[string]any{
				state.PartRaft:    leaderState,
				state.PartMembers: members,
				state.PartLog: state.Log{Entries: []state.Entry{{Index: 7, Term: 3, Text: "kv set k2"},
					{Index: 6, Term: 3, Text: "noop"}, {Index: 5, Term: 2, Text: "kv set k1"}}},
				state.PartCatalog: state.Catalog{Nodes: []api.Node{{Node: "s2", Address: "10.0.0.2"}},
					Services: []state.Service{{Node: "s2", NodeService: web}}, Checks: []api.HealthCheck{check}},
				state.PartSessions: []api.Session{{ID: "aa-bb", Node: "s2", TTL: "15s", Behavior: "release",
					LockDelay: time.Second}},
				state.PartKV: []api.DirEntry{{Key: "j", Value: []byte("0")},
					{Key: "k1", Value: []byte("v\n1"), Session: "aa-bb", LockIndex: 1,
						RaftIndex: api.RaftIndex{CreateIndex: 5, ModifyIndex: 5}}},
				state.PartLocal: state.Local{Services: []api.AgentService{{ID: "web1", Service: "web", Port: 80,
					Tags: []string{"x", "y"}}}, Checks: []api.HealthCheck{check}},
			}),
		},
	}}
}

var rewrite = flag.Bool("rewrite", false, "update the golden file")

// runCommands runs the commands of a golden file, the lines that begin with "$ ", and returns them with their
// current output.
func runCommands(t *testing.T, s *debugger.Session, out *bytes.Buffer, golden string) string {
	t.Helper()
	for line := range strings.Lines(golden) {
		command, ok := strings.CutPrefix(line, "$ ")
		if !ok {
			continue
		}
		out.WriteString(line)
		if err := s.Do(t.Context(), command); err != nil {
			fmt.Fprintln(out, "error:", err)
		}
	}
	return out.String()
}

// fingerprint returns the fingerprint of a run with these events.
func fingerprint(events []trace.Event) string {
	r := trace.NewRecording(nil, 0)
	for _, e := range events {
		r.Record(e)
	}
	return r.Fingerprint()
}

func TestSessionMatchesItsGoldenFile(t *testing.T) {
	const name = "testdata/session.txt"
	golden, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	var out bytes.Buffer
	run := fakeRun().run()
	run.Look = func(_ context.Context, stop snapshots.Stop) (snapshots.Snapshot, error) {
		if stop.Event < 9 {
			return snapshots.Snapshot{}, errors.New("no snapshot at this event")
		}
		snapshot := fakeSnapshot(t)
		snapshot.Events = stop.Event + 1
		snapshot.Fingerprint = fingerprint(run.Events[:snapshot.Events])
		return snapshot, nil
	}
	s := debugger.New(run, agents(), &out)
	got := runCommands(t, s, &out, string(golden))
	if *rewrite {
		if err := os.WriteFile(name, []byte(got), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if d := cmp.Diff(string(golden), got); d != "" {
		t.Errorf("session differs (-want +got); update it with go test -rewrite:\n%s", d)
	}
}
