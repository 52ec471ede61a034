package snapshot

import (
	"bytes"
	"io"
	"os"

	"tribune/impl/backup/archive"
	"tribune/impl/consensus"
	"tribune/impl/fsm"
)

// File is like archive.File, but also reads the files that a Tribune server keeps in raft/snapshots, as if their
// state had been saved as an archive.
func File(f *os.File) archive.Source {
	if !consensus.IsSnapshotFile(f) {
		return archive.File(f)
	}
	return func(consume func(io.Reader) error) (archive.Meta, error) {
		meta, content, err := consensus.ReadSnapshotFile(f)
		if err != nil {
			return archive.Meta{}, err
		}
		state, err := fsm.ReadState(content)
		if err != nil {
			return archive.Meta{}, err
		}
		meta.Index += state.Restore.Last.Offset // see fsm.FSM.StateIndex
		var records bytes.Buffer
		if err := (&Snapshot{Meta: *meta, State: state}).writeState(&records); err != nil {
			return archive.Meta{}, err
		}
		meta.Size = int64(records.Len())
		return *meta, consume(&records)
	}
}
