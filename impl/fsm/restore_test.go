package fsm_test

import (
	"bytes"
	"errors"
	"io"
	"log/slog"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"tribune/impl/api"
	"tribune/impl/fsm"
	"tribune/impl/fsm/restore"
)

// replica applies commands at consecutive indexes, and records the latest lock-delay that was set for each key.
type replica struct {
	*fsm.FSM
	t      *testing.T
	index  uint64
	delays map[string]time.Duration
}

func newReplica(t *testing.T) *replica {
	r := &replica{t: t, delays: map[string]time.Duration{}}
	var err error
	r.FSM, err = fsm.New(slog.New(slog.DiscardHandler), func(key string, d time.Duration) { r.delays[key] = d })
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func (r *replica) try(typ fsm.Type, request any) any {
	r.t.Helper()
	b, err := r.Encode(typ, request)
	if err != nil {
		r.t.Fatal(err)
	}
	r.index++
	return r.Apply(&raft.Log{Index: r.index, Type: raft.LogCommand, Data: b})
}

func (r *replica) apply(typ fsm.Type, request any) {
	r.t.Helper()
	if got := r.try(typ, request); got != nil && got != true {
		r.t.Fatalf("Apply(%v, %+v) = %v, want success", typ, request, got)
	}
}

func (r *replica) write(op api.KVOp, key, session string) {
	r.t.Helper()
	e := api.DirEntry{Key: key, Session: session}
	r.apply(fsm.KVSType, api.KVApplyRequest{Op: op, Entry: e, AsOf: r.state().Sessions.Index})
}

func (r *replica) state() *fsm.State {
	r.t.Helper()
	s, err := fsm.Export(r.Store().Read())
	if err != nil {
		r.t.Fatal(err)
	}
	return s
}

// keys returns the ModifyIndex of every key.
func (r *replica) keys() map[string]uint64 {
	keys := map[string]uint64{}
	for _, e := range r.state().KV.Entries {
		keys[e.Key] = e.ModifyIndex
	}
	return keys
}

// restart returns a replica that was started from a raft snapshot of r.
func (r *replica) restart() *replica {
	r.t.Helper()
	snap, err := r.Snapshot()
	if err != nil {
		r.t.Fatal(err)
	}
	var saved sink
	next := newReplica(r.t)
	next.index = r.index
	if err := errors.Join(snap.Persist(&saved), next.Restore(io.NopCloser(&saved))); err != nil {
		r.t.Fatal(err)
	}
	return next
}

// restoreCommands returns the commands that restore the current state of r.
func (r *replica) restoreCommands(id string) []restore.Command {
	r.t.Helper()
	var b bytes.Buffer
	if err := fsm.WriteUpload(&b, r.state()); err != nil {
		r.t.Fatal(err)
	}
	var all []restore.Command
	for chunk := range slices.Chunk(b.Bytes(), 100) {
		all = append(all, restore.Command{Op: restore.OpAppend, ID: id, Seq: len(all), Data: chunk})
	}
	return append(all, restore.Command{Op: restore.OpCommit, ID: id, Seq: len(all), Index: r.index})
}

func TestRestoreSurvivesRestartAfterEveryCommand(t *testing.T) {
	source, target := newReplica(t), newReplica(t)
	source.index = 999
	source.write(api.KVSet, "saved", "")
	target.write(api.KVSet, "old", "")
	for _, c := range source.restoreCommands("a") {
		if got, want := target.keys(), map[string]uint64{"old": 1}; !maps.Equal(got, want) {
			t.Fatalf("keys before command %d = %v, want %v", c.Seq, got, want)
		}
		target.apply(fsm.RestoreType, c)
		target = target.restart()
	}
	target.write(api.KVSet, "new", "")
	if got, want := target.keys(), map[string]uint64{"saved": 1000, "new": 1002}; !maps.Equal(got, want) {
		t.Errorf("keys after the restore = %v, want %v", got, want)
	}
}

func TestInterruptedRestoreChangesNothing(t *testing.T) {
	for _, interruption := range []restore.Command{
		{Op: restore.OpDiscard, ID: "a"},
		{Op: restore.OpAppend, ID: "b", Data: []byte("x")},
	} {
		commands := newReplica(t).restoreCommands("a")
		target := newReplica(t)
		target.write(api.KVSet, "old", "")
		target.apply(fsm.RestoreType, commands[0])
		target.apply(fsm.RestoreType, interruption)
		for _, c := range commands[1:] {
			if got := target.try(fsm.RestoreType, c); got != restore.ErrInterrupted {
				t.Errorf("Apply(%s) after %+v = %v, want ErrInterrupted", c.Op, interruption, got)
			}
		}
		if got := target.keys(); got["old"] != 1 {
			t.Errorf("keys after %+v = %v, want the key \"old\" at index 1", interruption, got)
		}
	}
}

func TestRestoreKeepsLockGuarantees(t *testing.T) {
	r := newReplica(t)
	r.apply(fsm.RegisterType, api.RegisterRequest{Node: "n", Address: "10.0.0.1"})
	r.apply(fsm.SessionType, api.SessionApplyRequest{
		Op: api.SessionCreate, Session: api.Session{ID: "s", Node: "n", LockDelay: time.Second},
	})
	r.write(api.KVLock, "kept", "s")
	commands := r.restoreCommands("a")
	r.write(api.KVLock, "lost", "s")
	for _, c := range slices.Concat(commands, commands) {
		r.apply(fsm.RestoreType, c)
	}
	for _, r := range []*replica{r, r.restart()} {
		if r.delays["kept"] != 0 || r.delays["lost"] != time.Second {
			t.Errorf("lock-delays = %v, want 1s for the key \"lost\" only", r.delays)
		}
		r.write(api.KVLock, "lost", "s")
		if got := r.state().KV; got.Entries[1].LockIndex != 2 || len(got.LockMarks) != 0 {
			t.Errorf("after locking again: entry %+v, LockMarks %v; want LockIndex 2 and no LockMarks",
				got.Entries[1], got.LockMarks)
		}
	}
}

func TestRestoreKeepsCurrentLockDelays(t *testing.T) {
	loseLock := func(r *replica, key string, delay time.Duration) {
		session := api.Session{ID: "s", Node: "n", LockDelay: delay}
		r.apply(fsm.RegisterType, api.RegisterRequest{Node: "n", Address: "10.0.0.1"})
		r.apply(fsm.SessionType, api.SessionApplyRequest{Op: api.SessionCreate, Session: session})
		r.write(api.KVLock, key, session.ID)
		r.apply(fsm.SessionType, api.SessionApplyRequest{Op: api.SessionDestroy, Session: session})
	}
	source, target := newReplica(t), newReplica(t)
	loseLock(source, "saved", time.Second)
	loseLock(source, "both", time.Second)
	loseLock(target, "both", time.Minute)
	loseLock(target, "current", time.Minute)
	for _, c := range source.restoreCommands("a") {
		target.apply(fsm.RestoreType, c)
	}
	want := map[string]time.Duration{"saved": time.Second, "both": time.Minute, "current": time.Minute}
	if !maps.Equal(target.delays, want) {
		t.Errorf("lock-delays after the restore = %v, want %v", target.delays, want)
	}
	if got := target.restart().delays; !maps.Equal(got, want) {
		t.Errorf("lock-delays after the restore and a restart = %v, want %v", got, want)
	}
}
