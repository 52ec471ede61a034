package consensus

import (
	"fmt"

	"github.com/hashicorp/raft"
)

// storage is the raft state on the server's disk.
type storage struct {
	log       *guard
	entries   *logCache // the log, through a cache
	snapshots *snapshotStore
	id        string // the server's ID in the raft group
	hadState  bool   // load found raft state; an interrupted bootstrap does not count
}

// load checks the stored state, cleans up after an interrupted snapshot installation or bootstrap, and determines
// this server's ID. It returns the newest intact snapshot, and the raft group of the log's last configuration entry
// or, if there is none or the log is dropped, of that snapshot.
func (s *storage) load(c Config) (newest raft.SnapshotMeta, group []raft.Server, err error) {
	contents, err := s.checkLog(c.Dir)
	if err != nil {
		return newest, nil, err
	}
	newest, err = s.snapshots.check(contents.first, contents.last)
	if err != nil {
		return newest, nil, err
	}
	if err := s.dropDivergedLog(&contents, newest); err != nil {
		return newest, nil, fmt.Errorf("the raft log in %s cannot be reconciled with the snapshot: %w", c.Dir, err)
	}
	if err := s.undoBootstrap(); err != nil {
		return newest, nil, err
	}
	if err := s.log.readVote(); err != nil {
		return newest, nil, fmt.Errorf("the last vote in %s cannot be read: %w", c.Dir, err)
	}
	s.hadState, err = raft.HasExistingState(s.log, s.log, s.snapshots)
	if err != nil {
		return newest, nil, fmt.Errorf("the raft log in %s cannot be read: %w", c.Dir, err)
	}
	group = contents.group
	if len(group) == 0 {
		group = newest.Configuration.Servers
	}
	return newest, group, s.initID(c, group)
}

// logContents summarizes the log.
type logContents struct {
	first, last uint64        // indexes; both 0 for an empty log
	group       []raft.Server // from the last configuration entry; nil: none
}

// checkLog reads the whole log once, so that a damaged segment is found at startup and not when
// raft first needs the entry.
func (s *storage) checkLog(dir string) (contents logContents, err error) {
	if contents.first, err = s.log.FirstIndex(); err != nil {
		return contents, fmt.Errorf("the raft log in %s cannot be read: %w", dir, err)
	}
	if contents.last, err = s.log.LastIndex(); err != nil {
		return contents, fmt.Errorf("the raft log in %s cannot be read: %w", dir, err)
	}
	for i := contents.first; i <= contents.last && i > 0; i++ {
		var entry raft.Log
		if err := s.log.GetLog(i, &entry); err != nil {
			return contents, fmt.Errorf("the raft log in %s is corrupt or unreadable at entry %d (of %d to %d): %w",
				dir, i, contents.first, contents.last, err)
		}
		if entry.Index != i {
			return contents, fmt.Errorf("the raft log in %s is corrupt at entry %d (of %d to %d): it holds entry %d",
				dir, i, contents.first, contents.last, entry.Index)
		}
		if entry.Type == raft.LogConfiguration {
			contents.group = raft.DecodeConfiguration(entry.Data).Servers
		}
	}
	return contents, nil
}

// dropDivergedLog drops the log, and clears contents, if the log does not continue from the newest
// snapshot: if it ends earlier, or holds another entry at the snapshot's last index (section
// 7 of the Raft paper, steps 6 and 7 in figure 13). This happens if the process ended after a leader's
// snapshot was renamed into place and before the log was dropped. raft 1.8 does not check for it, and would
// append after a gap, which raft-wal refuses.
func (s *storage) dropDivergedLog(contents *logContents, newest raft.SnapshotMeta) error {
	first, last := contents.first, contents.last
	if last == 0 || first > newest.Index {
		return nil
	}
	if last >= newest.Index {
		var entry raft.Log
		if err := s.log.GetLog(newest.Index, &entry); err != nil || entry.Term == newest.Term {
			return err
		}
	}
	if err := s.log.DeleteRange(first, last); err != nil {
		return err
	}
	*contents = logContents{}
	if last < newest.Index {
		return nil // keep the index that recordEnd stored: if it is after the snapshot, the log was damaged
	}
	return s.log.clearEnd()
}

// undoBootstrap removes an interrupted bootstrap. raft writes term 1 first and then the group, as
// the first entry. A server with only the term would refuse to bootstrap again. Elections begin with
// term 2, so no vote was cast in term 1.
func (s *storage) undoBootstrap() error {
	last, err := s.log.LastIndex()
	if err != nil {
		return err
	}
	term, err := s.log.GetUint64([]byte(termKey))
	if err != nil {
		return err
	}
	snapshots, err := s.snapshots.names(snapshotSuffix)
	if err != nil || term != 1 || last > 0 || len(snapshots) > 0 {
		return err
	}
	return s.log.SetUint64([]byte(termKey), 0)
}
