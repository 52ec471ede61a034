// Package restore stores the replicated bookkeeping of snapshot restores: the state that is being
// uploaded, and the lasting effects of the last restore.
//
// A restore goes through the raft log like any other write. The leader appends the new state in
// chunks, and one more entry makes every server switch to it. Raft's own Restore is not used: it
// replaces the leader's state before a majority has agreed, so a leader that fails at that moment
// restarts with a state that no other server has.
package restore

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/hashicorp/go-memdb"

	"tribune/impl/store"
)

const table = "restore"

// Op is the operation of a restore command.
type Op string

// The operations. Their names are part of the log's format.
const (
	OpAppend   Op = "append"    // add a chunk; the first chunk replaces any other upload
	OpCommit   Op = "commit"    // replace the state with the upload
	OpDiscard  Op = "discard"   // drop the upload
	OpEndGrace Op = "end-grace" // end the grace period
)

// Command is an entry of the raft log.
type Command struct {
	Op  Op
	ID  string // identifies the restore
	Seq int    // OpAppend, OpCommit: number of chunks before this command

	Data []byte // OpAppend: the chunk

	Index uint64        // OpCommit: the index at which the snapshot was taken
	Grace time.Duration // OpCommit: see Record.Grace
}

// Status is the content of the table.
type Status struct {
	Last   Record
	Upload Upload
}

// Record describes a completed restore. It is zero in a cluster that was never restored.
type Record struct {
	ID string
	// Index is the state index (the index that clients see) of the restore. It is above every index in the
	// snapshot and in the state that the snapshot replaced.
	Index uint64
	// Offset is added to the raft index of every later entry to give its state index. It is not zero
	// if a snapshot came from a cluster with a longer log.
	Offset uint64
	// Grace is how long the leader waits for restored nodes to join and for restored sessions to be
	// renewed. It is zero once that period has ended.
	Grace time.Duration
}

// Upload is a state that has been replicated in part or in full, but not yet installed by OpCommit.
type Upload struct {
	ID     string // empty if there is no upload
	Chunks [][]byte
}

// ErrInterrupted is returned for an OpAppend or OpCommit whose upload was discarded or replaced.
var ErrInterrupted = errors.New("interrupted by another restore or a change of leader")

// Expects reports whether c is the next command of the upload.
func (u Upload) Expects(c Command) bool { return u.ID == c.ID && len(u.Chunks) == c.Seq }

// Reader returns the concatenation of the chunks.
func (u Upload) Reader() io.Reader {
	readers := make([]io.Reader, len(u.Chunks))
	for i, chunk := range u.Chunks {
		readers[i] = bytes.NewReader(chunk)
	}
	return io.MultiReader(readers...)
}

// IsZero reports whether there is neither an upload nor a past restore.
func (s Status) IsZero() bool { return s.Last == Record{} && s.Upload.ID == "" }

// row is the only row of the table.
type row struct {
	Name   string
	Status Status
}

// Tables returns the schema of this package's table.
func Tables() []*memdb.TableSchema {
	return []*memdb.TableSchema{{Name: table, Indexes: map[string]*memdb.IndexSchema{
		"id": {Name: "id", Unique: true, Indexer: &memdb.StringFieldIndex{Field: "Name"}},
	}}}
}

// Apply applies any command but OpCommit, which replaces all tables and is applied by package fsm.
func Apply(tx *store.Txn, c Command) error {
	s, err := Read(tx)
	if err != nil {
		return err
	}
	switch c.Op {
	case OpAppend:
		if c.Seq == 0 {
			s.Upload = Upload{ID: c.ID}
		}
		if !s.Upload.Expects(c) {
			return ErrInterrupted
		}
		// Older versions of the row share the array, but end before the new element.
		s.Upload.Chunks = append(s.Upload.Chunks, c.Data)
	case OpDiscard:
		if s.Upload.ID == c.ID {
			s.Upload = Upload{}
		}
	case OpEndGrace:
		if s.Last.ID == c.ID {
			s.Last.Grace = 0
		}
	default:
		return fmt.Errorf("restore: unknown operation %q", c.Op)
	}
	return Write(tx, s)
}

// Read returns the status.
func Read(tx *store.Txn) (Status, error) {
	_, found, err := tx.First(table, "id", table)
	if err != nil {
		return Status{}, fmt.Errorf("restore: read the status: %w", err)
	}
	if found == nil {
		return Status{}, nil
	}
	return found.(*row).Status, nil
}

// Write replaces the status.
func Write(tx *store.Txn, s Status) error {
	if err := tx.Insert(table, &row{table, s}); err != nil {
		return fmt.Errorf("restore: write the status: %w", err)
	}
	return nil
}
