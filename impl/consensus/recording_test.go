package consensus

import (
	"context"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/raft"
)

// batchLog is a state machine whose state is the index of its last entry. It notes the size of each batch.
type batchLog struct {
	raft.FSM
	last    uint64
	batches []int
}

func (f *batchLog) ApplyBatch(logs []*raft.Log) []any {
	f.last = logs[len(logs)-1].Index
	f.batches = append(f.batches, len(logs))
	responses := make([]any, len(logs))
	for i, l := range logs {
		responses[i] = l.Index
	}
	return responses
}

func (f *batchLog) Restore(io.ReadCloser) error { return nil }

// recordAfter returns a recording, as Record does, of a state machine that has applied the entry at index.
func recordAfter(index uint64) (*state, *batchLog, *Recording[uint64]) {
	fsm := &batchLog{last: index}
	s := &state{FSM: fsm}
	s.setLastEntry(EntryID{Index: index})
	node := &Node{state: s, storage: storage{log: new(guard)}}
	r := &Recording[uint64]{node: node, capture: func() uint64 { return fsm.last }, first: index}
	r.add(index, 0)
	s.recording = r
	return s, fsm, r
}

// commandsAt returns commands of the given size.
func commandsAt(size int, indexes ...uint64) (logs []*raft.Log) {
	data := make([]byte, size)
	for _, index := range indexes {
		logs = append(logs, &raft.Log{Index: index, Data: data})
	}
	return logs
}

func TestRecordingAt(t *testing.T) {
	var many []uint64
	for i := range uint64(MaxRecorded + 1) {
		many = append(many, 11+i)
	}
	apply := func(size int, indexes ...uint64) func(*state) {
		return func(s *state) { s.ApplyBatch(commandsAt(size, indexes...)) }
	}
	install := func(s *state) {
		_ = s.Restore(io.NopCloser(nil))
		s.setLastEntry(EntryID{Index: 20})
		s.ApplyBatch(commandsAt(1, 21))
	}
	for _, c := range []struct {
		name    string
		happen  func(*state) // after the recording has begun at index 10
		index   uint64
		want    uint64
		wantErr string
	}{
		{"the first view", apply(1, 11, 12), 10, 10, ""},
		{"inside a batch", apply(1, 11, 12, 13), 12, 12, ""},
		{"an internal entry", apply(1, 11, 14), 13, 11, ""},
		{"before the recording", apply(1, 11), 9, 0, "already passed"},
		{"not applied", apply(1, 11), 12, 0, "not reached"},
		{"the last entry within the limit", apply(1, many...), 10 + MaxRecorded, 10 + MaxRecorded, ""},
		{"too many entries", apply(1, many...), 11 + MaxRecorded, 0, "too far behind"},
		{"too many bytes", apply(maxRecordedBytes/2, 11, 12, 13), 13, 0, "too far behind"},
		{"skipped by a snapshot", install, 15, 0, "installed a snapshot"},
		{"before a snapshot", install, 10, 10, ""},
	} {
		s, _, r := recordAfter(10)
		c.happen(s)
		ended, cancel := context.WithCancel(t.Context())
		cancel() // so that At does not wait
		got, err := r.At(ended, c.index)
		if got != c.want || (err == nil) != (c.wantErr == "") || err != nil && !strings.Contains(err.Error(), c.wantErr) {
			t.Errorf("%s: At(%d) = %d, %v; want %d and error %q", c.name, c.index, got, err, c.want, c.wantErr)
		}
	}
}

func TestBatchesAreSplitOnlyDuringRecording(t *testing.T) {
	s, fsm, r := recordAfter(10)
	if got, want := s.ApplyBatch(commandsAt(1, 11, 12)), []any{uint64(11), uint64(12)}; !slices.Equal(got, want) {
		t.Errorf("ApplyBatch() during a recording = %v, want %v", got, want)
	}
	r.Close()
	s.ApplyBatch(commandsAt(1, 13, 14, 15))
	if want := []int{1, 1, 3}; !slices.Equal(fsm.batches, want) {
		t.Errorf("the batches during and after a recording have the sizes %v, want %v", fsm.batches, want)
	}
}
