package consensus

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"

	"github.com/hashicorp/raft"

	"tribune/impl/base/logging"
	"tribune/impl/base/sizes"
)

// Disk describes the raft state of a stopped server.
type Disk struct {
	ID            string   // the server's raft ID; empty if the log is missing or does not record it
	LastIndex     uint64   // index of the last entry in the log or the snapshot, committed or not
	LastTerm      uint64   // term of the entry at LastIndex
	SnapshotIndex uint64   // index of the last entry in the newest intact snapshot; 0 if there is none
	Group         []Server // the latest raft group that the server knew
	Incomplete    bool     // there is a snapshot but no log, or the log has lost its end since a clean shutdown
}

// Inspect reads the raft directory of a stopped server without changing it. If fsm is not nil, it
// receives the snapshot and all later commands, which gives it the state that a recovery from this
// directory would start with.
func Inspect(dir string, fsm raft.FSM) (_ Disk, err error) {
	// Opening a log repairs its tail, so Inspect opens a copy.
	scratch, err := os.MkdirTemp("", "tribune-log-")
	if err != nil {
		return Disk{}, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(scratch)) }()
	if err := os.CopyFS(scratch, os.DirFS(filepath.Join(dir, "wal"))); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return Disk{}, fmt.Errorf("copy the raft log in %s to %s: %w", dir, scratch, err)
	}
	discard := slog.New(slog.DiscardHandler)
	log, err := openLog(scratch, sizes.Default().Segment(), logging.HCLog(discard))
	if err != nil {
		return Disk{}, fmt.Errorf("open a copy of the raft log in %s: %w", dir, err)
	}
	defer func() { err = errors.Join(err, log.Close()) }()
	s := storage{log: newGuard(log, dir), snapshots: &snapshotStore{dir: filepath.Join(dir, "snapshots"), log: discard}}
	return s.inspect(dir, fsm)
}

func (s *storage) inspect(dir string, fsm raft.FSM) (Disk, error) {
	contents, err := s.checkLog(dir)
	if err != nil {
		return Disk{}, err
	}
	newest, err := s.snapshots.check(contents.first, contents.last)
	if err != nil {
		return Disk{}, err
	}
	if err := s.dropDivergedLog(&contents, newest); err != nil {
		return Disk{}, err
	}
	last, err := s.log.LastIndex()
	if err != nil {
		return Disk{}, err
	}
	id, err := s.log.Get([]byte(identityKey))
	if err != nil {
		return Disk{}, err
	}
	if fsm != nil && newest.Index > 0 {
		_, content, err := s.snapshots.Open(newest.ID)
		if err != nil {
			return Disk{}, err
		}
		if err := fsm.Restore(content); err != nil {
			return Disk{}, err
		}
	}
	d := Disk{
		ID: string(id), LastIndex: newest.Index, LastTerm: newest.Term, SnapshotIndex: newest.Index,
		Incomplete: s.checkComplete(dir, newest) != nil,
	}
	group := newest.Configuration
	for i := newest.Index + 1; i <= last; i++ {
		var entry raft.Log
		if err := s.log.GetLog(i, &entry); err != nil {
			return Disk{}, fmt.Errorf("read entry %d of the raft log in %s: %w", i, dir, err)
		}
		d.LastIndex, d.LastTerm = entry.Index, entry.Term
		switch {
		case entry.Type == raft.LogConfiguration:
			group = raft.DecodeConfiguration(entry.Data)
		case entry.Type == raft.LogCommand && fsm != nil:
			if _, err := applyTo(fsm, []*raft.Log{&entry}); err != nil {
				return Disk{}, err
			}
		}
	}
	for _, m := range group.Servers {
		d.Group = append(d.Group, Server{string(m.ID), string(m.Address), m.Suffrage == raft.Voter})
	}
	return d, nil
}
