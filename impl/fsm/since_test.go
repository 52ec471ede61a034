package fsm_test

import (
	"io"
	"slices"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"tribune/impl/api"
	"tribune/impl/fsm"
	"tribune/impl/fsm/since"
)

// TestChangeTimestamps applies each prefix of a log as one batch, as a server does when it
// starts. Entry n was appended at second n.
func TestChangeTimestamps(t *testing.T) {
	check := func(status, output string) api.RegisterRequest {
		return api.RegisterRequest{Node: "n", Address: "10.0.0.1",
			Checks: []api.HealthCheck{{Node: "n", CheckID: "c", Status: status, Output: output}}}
	}
	write := func(op api.KVOp, value string) api.KVApplyRequest {
		return api.KVApplyRequest{Op: op, Entry: api.DirEntry{Key: "k", Session: "s", Value: []byte(value)}}
	}
	session := api.SessionApplyRequest{Op: api.SessionCreate, Session: api.Session{ID: "s", Node: "n"}}
	var stamped, unstamped []*raft.Log
	for i, step := range []struct {
		name    string
		command fsm.Type
		request any
		want    []int64 // recorded times of the check, the lock and the session, if they exist
	}{
		{"new check", fsm.RegisterType, check("passing", ""), []int64{1}},
		{"new status", fsm.RegisterType, check("critical", "a"), []int64{2}},
		{"new output", fsm.RegisterType, check("critical", "b"), []int64{2}},
		{"new session", fsm.SessionType, session, []int64{2, 4}},
		{"lock", fsm.KVSType, write(api.KVLock, "a"), []int64{2, 5, 4}},
		{"write by the lock holder", fsm.KVSType, write(api.KVLock, "b"), []int64{2, 5, 4}},
		{"unlock", fsm.KVSType, write(api.KVUnlock, ""), []int64{2, 4}},
		{"second lock", fsm.KVSType, write(api.KVLock, ""), []int64{2, 8, 4}},
		{"deletion of the tree", fsm.KVSType, write(api.KVDeleteTree, ""), []int64{2, 4}},
		{"deletion of the node", fsm.DeregisterType, api.DeregisterRequest{Node: "n"}, nil},
	} {
		f, restored, withoutTimestamps := newFSM(t), newFSM(t), newFSM(t)
		data, err := f.Encode(step.command, step.request)
		if err != nil {
			t.Fatal(err)
		}
		stamped = append(stamped, &raft.Log{Index: uint64(i + 1), Data: data, AppendedAt: time.Unix(int64(i+1), 0)})
		unstamped = append(unstamped, &raft.Log{Index: uint64(i + 1), Data: data})
		f.ApplyBatch(stamped)
		withoutTimestamps.ApplyBatch(unstamped)

		var saved sink
		snapshot, err := f.Snapshot()
		if err != nil {
			t.Fatal(err)
		}
		if err := snapshot.Persist(&saved); err != nil {
			t.Fatal(err)
		}
		if err := restored.Restore(io.NopCloser(&saved)); err != nil {
			t.Fatal(err)
		}
		stamps, err := since.Export(restored.Store().Read())
		var got []int64
		for _, s := range stamps {
			got = append(got, s.Unix)
		}
		if err != nil || !slices.Equal(got, step.want) {
			t.Errorf("after %s and a snapshot: times = %v, %v; want %v", step.name, got, err, step.want)
		}
		want, _ := f.Digest()
		if got, err := withoutTimestamps.Digest(); err != nil || want != got {
			t.Errorf("after %s: Digest() without timestamps = %s, %v; want %s", step.name, got, err, want)
		}
	}
}

// A status that no read could see is no change, and the batches of a replay must not matter.
func TestTimestampOfAReversedChange(t *testing.T) {
	for _, test := range []struct {
		entries [][]string // the statuses that each entry writes; the first is appended at second 1, the others at 2
		want    int64
	}{
		{[][]string{{"passing"}, {"critical"}, {"passing"}}, 2},
		{[][]string{{"passing"}, {"critical", "passing"}}, 1},
	} {
		f := newFSM(t)
		var batch []*raft.Log
		for i, statuses := range test.entries {
			request := api.RegisterRequest{Node: "n", Address: "10.0.0.1"}
			for _, status := range statuses {
				request.Checks = append(request.Checks, api.HealthCheck{Node: "n", CheckID: "c", Status: status})
			}
			data, err := f.Encode(fsm.RegisterType, request)
			if err != nil {
				t.Fatal(err)
			}
			batch = append(batch, &raft.Log{Index: uint64(i + 1), Data: data, AppendedAt: time.Unix(int64(min(i+1, 2)), 0)})
		}
		f.ApplyBatch(batch)
		if got := since.Check(f.Store().Read(), &api.HealthCheck{Node: "n", CheckID: "c"}).Unix(); got != test.want {
			t.Errorf("after ApplyBatch(%v), since.Check() = second %d, want %d", test.entries, got, test.want)
		}
	}
}
