package server

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/go-uuid"

	"tribune/impl/api"
	"tribune/impl/backup/archive"
	"tribune/impl/backup/snapshot"
	"tribune/impl/base/fault"
	"tribune/impl/fsm"
	"tribune/impl/fsm/aclstate"
	"tribune/impl/fsm/authority"
	"tribune/impl/fsm/restore"
	"tribune/impl/local/event"
	"tribune/impl/request"
	"tribune/impl/rpc"
	"tribune/impl/store"
	"tribune/impl/store/feature"
)

// maxBackupLag is how far a server may be behind the leader for WriteSnapshot.
const maxBackupLag = 30 * time.Second

// capture returns the index of the current state, and a function that writes an archive of that state without
// blocking later changes.
func (s *Server) capture() (index uint64, write func(io.Writer) error) {
	var tx *store.Txn
	s.Raft().Capture(func(applied uint64) { tx, index = s.fsm.Store().Read(), s.fsm.StateIndex(applied) })
	term := s.Raft().Status().Term
	return index, func(w io.Writer) error {
		s.log.Info("saving a snapshot", "index", index)
		snap, err := snapshot.New(tx, index, term)
		if err != nil {
			return err
		}
		return snap.Write(w)
	}
}

// WriteSnapshot writes an archive of this server's state. It fails if that state may be more than 30 seconds
// behind the leader's, so that an outdated state is not mistaken for a new backup.
func (s *Server) WriteSnapshot(w io.Writer) error {
	if s.age() > maxBackupLag {
		return fmt.Errorf("this server's state may be more than %v behind the leader's", maxBackupLag)
	}
	_, write := s.capture()
	return write(w)
}

// ReadSnapshot returns the state in an archive, such as one from WriteSnapshot. It fails if a server could not
// restore the archive.
func ReadSnapshot(r io.Reader) (*store.Txn, error) {
	snap, err := snapshot.Read(archive.Stream(r))
	if err != nil {
		return nil, err
	}
	loaded, err := snap.State.Load()
	if err != nil {
		return nil, fmt.Errorf("load the snapshot: %w", err)
	}
	return loaded.Read(), nil
}

// snapshotSave returns a stream with an archive of the current state.
func (s *Server) snapshotSave(ctx context.Context, c *call, _ api.QueryOptions) (rpc.Stream, error) {
	if c.ended == nil && !s.Raft().CaughtUp() {
		// After a start, a server applies no log entries until it receives the commit index from a leader.
		return rpc.Stream{}, fault.New(fault.NoLeader, "%s: this server has not caught up since its start, so its "+
			"state may be incomplete; stop it and use 'tribune recover -save'", fault.TextNoLeader)
	}
	c.Query.RequireConsistent = !c.Query.AllowStale
	var stream rpc.Stream
	err := s.run(ctx, c, &stream.Meta, func(*store.Txn, store.WatchSet) (uint64, bool, error) {
		index, write := s.capture()
		stream.Run = func(_ context.Context, _ io.Reader, out io.Writer) error { return write(out) }
		return index, true, nil
	})
	return stream, err
}

// snapshotRestore returns a stream that checks an archive and then replaces the state with the archive's.
func (s *Server) snapshotRestore(_ context.Context, c *call, r request.Restore) (rpc.Stream, error) {
	return rpc.Stream{Run: func(ctx context.Context, in io.Reader, _ io.Writer) error {
		snap, err := snapshot.Load(archive.Stream(in))
		if err != nil {
			return err
		}
		// The token may have been revoked during the upload, which the client can prolong at will. The
		// state machine checks it as well, but only if this datacenter stores it.
		if err := s.authorize(ctx, c, s.fsm.Store().Read(), nil); err != nil {
			return err
		}
		if err := s.adaptSnapshot(ctx, snap.State); err != nil {
			return err
		}
		if err := s.replicateSnapshot(ctx, c, snap, r.Grace); err != nil {
			return err
		}
		s.log.Info("restored a snapshot", "id", snap.Meta.ID, "omitted", strings.Join(snap.Omissions(), "; "))
		s.duties.MembersChanged(s.pool.Members()) // the restored catalog may disagree with gossip
		if err := s.Fire(event.Restored, nil); err != nil {
			s.log.Warn("could not announce the restore; agents will notice at their next sync", "error", err)
		}
		return nil
	}}, nil
}

// adaptSnapshot adapts a state that may come from another cluster to this one.
func (s *Server) adaptSnapshot(ctx context.Context, state *fsm.State) (err error) {
	if state.ACL.UsesLogin() {
		if err := s.enableLogin(ctx); err != nil {
			return fmt.Errorf("the snapshot was not restored: %w", err)
		}
	}
	for i := range state.Catalog.Nodes {
		if n := &state.Catalog.Nodes[i]; n.Datacenter != "" {
			n.Datacenter = s.config.Datacenter
		}
	}
	current := s.fsm.Store().Read()
	if !feature.WriteRules.Enabled(current) {
		dropNewFields(state)
	}
	// A snapshot from a cluster without a certificate authority or without ACLs must not invalidate the
	// certificates in use, or reopen the ACL bootstrap to anybody.
	if len(state.Authority.Roots) == 0 {
		if state.Authority, err = authority.Export(current); err != nil {
			return err
		}
	}
	if state.ACL.Empty() {
		state.ACL, err = aclstate.Export(current)
	}
	return err
}

// dropNewFields rewrites a state without the fields that servers of release 0.1.0 would lose while the others keep them.
func dropNewFields(state *fsm.State) {
	for i, s := range state.Sessions.Sessions {
		state.Sessions.Sessions[i] = s.Normalized()
	}
	for i := range state.Catalog.Checks {
		state.Catalog.Checks[i].Definition.SessionName = ""
	}
}

// replicateSnapshot appends a snapshot's state to the log and commits the switch to it. It fails if another
// restore begins to append in between.
func (s *Server) replicateSnapshot(ctx context.Context, c *call, snap *snapshot.Snapshot, grace time.Duration) error {
	var upload bytes.Buffer
	if err := fsm.WriteUpload(&upload, snap.State); err != nil {
		return err
	}
	id, err := uuid.GenerateUUID()
	if err != nil {
		return err
	}
	s.log.Info("restoring a snapshot", "id", snap.Meta.ID, "bytes", upload.Len())
	seq := 0
	for chunk := range slices.Chunk(upload.Bytes(), s.config.Limits.Sizes.WithDefaults().RestoreChunk) {
		_, _, err := s.commitAs(ctx, c, fsm.RestoreType,
			restore.Command{Op: restore.OpAppend, ID: id, Seq: seq, Data: chunk})
		if err := cmp.Or(err, ctx.Err()); err != nil {
			// If this fails too, the next leader discards the chunks.
			_, _, _ = s.commit(s.ctx, fsm.RestoreType, restore.Command{Op: restore.OpDiscard, ID: id})
			return fault.New(fault.Internal, "the snapshot was not restored: replicate chunk %d: %w", seq+1, err)
		}
		seq++
	}
	s.log.Info("committing the restore", "id", snap.Meta.ID)
	_, _, err = s.commitAs(ctx, c, fsm.RestoreType, restore.Command{
		Op: restore.OpCommit, ID: id, Seq: seq, Index: snap.Meta.Index, Grace: grace,
	})
	return err
}

// indexAfterRestore returns the index that a read reports for a result with the given index. Restored
// rows keep their indexes, which may be below those that watchers have seen, so every result counts as
// changed by the last restore.
//
// A single existing key is the exception, since clients use its ModifyIndex and the reported index
// interchangeably, to wait and to check-and-set. Its index is raised only for a watcher that has seen a
// later version, or that was waiting when the state was replaced.
func indexAfterRestore(tx *store.Txn, c *call, index uint64, found, replaced bool) (uint64, error) {
	if r, ok := c.Request.(*api.KVRequest); ok && !r.Recurse && found && !replaced && r.MinQueryIndex <= index {
		return index, nil
	}
	status, err := restore.Read(tx)
	return max(index, status.Last.Index), err
}
