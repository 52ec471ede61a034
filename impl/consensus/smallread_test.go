package consensus

import (
	"bytes"
	"errors"
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// A reopened log returns entries on both sides of smallRead, from sealed segments and from the last one.
func TestReopenedLogReadsEntriesOfAllSizes(t *testing.T) {
	const entries = 100
	dir := t.TempDir()
	data := func(index uint64) []byte { return bytes.Repeat([]byte{byte(index)}, smallRead-entries+int(index)) }
	for _, last := range []uint64{entries / 2, entries} {
		log, err := openLog(dir, 16*smallRead, hclog.NewNullLogger())
		if err != nil {
			t.Fatal(err)
		}
		for i := last - entries/2 + 1; i <= last; i++ {
			if err := log.StoreLog(&raft.Log{Index: i, Term: 1, Data: data(i)}); err != nil {
				t.Fatal(err)
			}
		}
		if err := log.Close(); err != nil {
			t.Fatal(err)
		}
	}
	log, err := openLog(dir, 16*smallRead, hclog.NewNullLogger())
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	var got raft.Log
	for i := uint64(1); i <= entries; i++ {
		if err := log.GetLog(i, &got); err != nil || got.Index != i || !bytes.Equal(got.Data, data(i)) {
			t.Errorf("GetLog(%d) = entry %d with %d bytes, %v; want %d bytes", i, got.Index, len(got.Data), err, len(data(i)))
		}
	}
	if err := log.GetLog(entries+1, &got); !errors.Is(err, raft.ErrLogNotFound) {
		t.Errorf("GetLog() beyond the end = %v, want %v", err, raft.ErrLogNotFound)
	}
}
