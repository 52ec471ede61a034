package fsm

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/klauspost/compress/gzip"

	"tribune/impl/acl"
	"tribune/impl/fsm/kv"
	"tribune/impl/fsm/restore"
	"tribune/impl/store"
)

// StateIndex returns the index that clients see for the entry at a raft index. The two are equal
// unless a restore has added an offset, which keeps new indexes above those of its snapshot.
func (f *FSM) StateIndex(raftIndex uint64) uint64 { return raftIndex + f.offset.Load() }

// WriteUpload writes a state as the gzip stream that a restore uploads in chunks.
func WriteUpload(w io.Writer, s *State) error {
	zw, err := gzip.NewWriterLevel(w, gzip.BestSpeed)
	if err != nil {
		return err
	}
	if err := s.encode(zw, newHandle()); err != nil {
		return err
	}
	return zw.Close()
}

func authorizeRestore(_ *store.Txn, a *acl.Authorizer, _ restore.Command) error {
	return a.Check(acl.ACL, acl.Write, "")
}

// applyRestore applies a restore command. No write transaction may be open, since OpCommit replaces the
// store's tables.
func (f *FSM) applyRestore(_ *store.Txn, index uint64, c restore.Command) any {
	if c.Op == restore.OpCommit {
		return f.commitRestore(index-f.offset.Load(), c)
	}
	tx := f.store.Write()
	defer tx.Abort()
	if err := restore.Apply(tx, c); err != nil {
		return err
	}
	tx.Commit()
	return nil
}

// commitRestore replaces the state with the uploaded one. After an error the state is unchanged.
func (f *FSM) commitRestore(raftIndex uint64, c restore.Command) error {
	current := f.store.Read()
	old, err := Export(current)
	if err != nil {
		return err
	}
	if !old.Restore.Upload.Expects(c) {
		return restore.ErrInterrupted
	}
	upload, err := gzip.NewReader(old.Restore.Upload.Reader())
	if err != nil {
		return fmt.Errorf("read the uploaded state: %w", err)
	}
	next, err := decodeState(upload, f.handle)
	if err != nil {
		return fmt.Errorf("read the uploaded state: %w", err)
	}
	index := max(f.StateIndex(raftIndex), c.Index+1)
	next.Restore = restore.Status{Last: restore.Record{ID: c.ID, Index: index, Offset: index - raftIndex, Grace: c.Grace}}
	next.Feature = old.Feature // it describes this cluster's servers, not the snapshot's
	next.Cluster = old.Cluster
	// The leader stamps each lock request with the index of the session table (AsOf), and a newer lock-delay record
	// refuses the lock. Raise that index, so that the restore's records do not refuse requests stamped after it.
	next.Sessions.Index = index
	lockDelays := map[string]time.Duration{}
	for _, s := range old.Sessions.Sessions {
		lockDelays[strings.ToLower(s.ID)] = lockDelayOf(current, s)
	}
	return f.store.Restore(func(tx *store.Txn) error {
		if err := next.insert(tx); err != nil {
			return err
		}
		lostLocks, err := kv.PreserveLockGuarantees(tx, index, old.KV, lockDelays)
		if err != nil {
			return err
		}
		for _, l := range slices.Concat(newDelays(next.KV, old.KV), lostLocks) {
			f.setLockDelay(l.Key, l.Delay)
		}
		f.offset.Store(next.Restore.Last.Offset)
		return nil
	})
}

// newDelays returns the lock-delays of a snapshot, except those of keys that also have one in the current state. The
// current delay may still be running, and the snapshot's may be shorter.
func newDelays(snapshot, current kv.Dump) []kv.Freed {
	delayed := map[string]bool{}
	for _, l := range current.Freed {
		delayed[l.Key] = true
	}
	return slices.DeleteFunc(slices.Clone(snapshot.Freed), func(l kv.Freed) bool { return delayed[l.Key] })
}
