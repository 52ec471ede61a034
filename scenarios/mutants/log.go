package mutants

import "tribune/sim/detrt/overlay"

func lostFsync() Mutant {
	return Mutant{
		Name:     "lost-fsync",
		Area:     "log and disk",
		Bug:      "the log store acknowledges entries without an fsync",
		Scenario: "torn-writes.yaml",
		Patches: []overlay.Patch{{
			Name: "lost-fsync",
			Why:  "a log store that skips fsync loses acknowledged entries in a power loss",
			File: "github.com/hashicorp/raft-wal/segment/writer.go",
			Old: `	if err := w.wf.Sync(); err != nil {
		return err
	}

	// Update commitIdx atomically
`,
			New: `	// Update commitIdx atomically
`,
		}},
	}
}

func uncheckedLog() Mutant {
	return Mutant{
		Name:     "unchecked-log",
		Area:     "log and disk",
		Bug:      "the log is read without verifying its checksums",
		Scenario: "bit-rot.yaml",
		Patches: []overlay.Patch{{
			Name: "unchecked-log-entry",
			Why:  "a corrupted entry is applied and replicated",
			File: "tribune/impl/consensus/guard.go",
			Old:  "if l.Extensions = l.Extensions[:end]; checksum(l) != sum {",
			New:  "if l.Extensions = l.Extensions[:end]; checksum(l) != sum && l.Index == 0 {",
		}, {
			Name: "unchecked-log-batch",
			Why:  "a corrupted segment is opened",
			File: "tribune/impl/consensus/segments.go",
			Old:  "return found, crc32.Checksum(b[start:offset], castagnoli()) == uint32(size)",
			New:  "return found, crc32.Checksum(b[start:offset], castagnoli()) == uint32(size) || size != 0",
		}},
	}
}

func unsyncedSnapshot() Mutant {
	return Mutant{
		Name:     "unsynced-snapshot",
		Area:     "snapshots",
		Bug:      "a snapshot is renamed without an fsync, and its log entries are deleted",
		Origin:   "hashicorp/consul#3362",
		Scenario: "torn-writes.yaml",
		Patches: []overlay.Patch{{
			Name: "unsynced-snapshot",
			Why:  "after a power failure both the snapshot and its entries are missing",
			File: "tribune/impl/consensus/snapshots.go",
			Old:  "	if err := sink.file.Sync(); err != nil {\n		return err\n	}\n",
			New:  "",
		}},
	}
}

func logUsedAfterFailure() Mutant {
	return Mutant{
		Name:     "log-used-after-failure",
		Area:     "log and disk",
		Bug:      "the log is still used after one of its writes failed",
		Scenario: "disk-full.yaml",
		Patches: []overlay.Patch{{
			Name: "log-used-after-failure",
			Why:  "raft-wal then reports a wrong last entry",
			File: "tribune/impl/consensus/guard.go",
			Old:  "	if g.err == nil {\n",
			New:  "	if err != nil {\n		return err\n	}\n	if g.err == nil {\n",
		}},
	}
}

func ignoredWriteError() Mutant {
	return Mutant{
		Name:     "ignored-write-error",
		Area:     "log and disk",
		Bug:      "a write that the disk refuses with an I/O error counts as done",
		Scenario: "disk-refusals.yaml",
		Patches: []overlay.Patch{{
			Name: "ignored-write-error",
			Why:  "the sync succeeds, so the server acknowledges entries that its log lacks",
			File: "tribune/impl/consensus/vfs.go",
			Old:  "func (s *segmentFile) Sync() error {\n",
			New: `func (s *segmentFile) WriteAt(b []byte, offset int64) (int, error) {
	n, err := s.File.WriteAt(b, offset)
	if system.IsDiskFull(err) {
		return n, err
	}
	return len(b), nil
}

func (s *segmentFile) Sync() error {
`,
		}},
	}
}

func indexlessSegment() Mutant {
	return Mutant{
		Name:     "indexless-segment",
		Area:     "log and disk",
		Bug:      "after a restart a truncated log segment is refused, since it has no index",
		Scenario: "torn-writes.yaml",
		Patches: []overlay.Patch{{
			Name: "indexless-segment",
			Why:  "a healthy server does not restart",
			File: "tribune/impl/consensus/segments.go",
			Old:  "	if info.IndexStart == 0 {\n",
			New:  "	if info.IndexStart == 0 && info.BaseIndex == 0 {\n",
		}},
	}
}

func leakedBacklog() Mutant {
	return Mutant{
		Name:     "leaked-backlog",
		Area:     "raft",
		Bug:      "a write that fails keeps its room in the leader's backlog; at the default size, it takes thousands to fill that",
		Scenario: "small-sizes.yaml",
		Patches: []overlay.Patch{{
			Name: "leaked-backlog",
			Why:  "a server that has lost its leadership a few times refuses all writes",
			File: "tribune/impl/consensus/consensus.go",
			Old:  "	defer release()\n",
			New:  "	defer func() {\n		if err == nil {\n			release()\n		}\n	}()\n",
		}},
	}
}

func ackBeforeLeaderSync() Mutant {
	return Mutant{
		Name:     "ack-before-leader-sync",
		Area:     "log and disk",
		Bug:      "the leader counts its own copy of an entry, and acknowledges the write, before its sync has ended",
		Scenario: "unstored-entries.yaml",
		Patches: []overlay.Patch{{
			Name: "ack-before-leader-sync-role",
			Why:  "only a leader returns early",
			File: "tribune/impl/consensus/ahead.go",
			Old:  "	l.transport.sendAhead(entries)\n",
			New:  "	l.transport.sendAhead(entries)\n	l.leads = l.node.log.running.Load() && l.node.IsLeader()\n",
		}, {
			Name: "ack-before-leader-sync-fields",
			Why:  "the writes stay in order",
			File: "tribune/impl/consensus/logcache.go",
			Old:  "	mu    sync.RWMutex\n",
			New:  "	leads   bool\n	writing sync.WaitGroup\n	mu      sync.RWMutex\n",
		}, {
			Name: "ack-before-leader-sync",
			Why:  "an entry that only one follower has on disk is committed, and then lost",
			File: "tribune/impl/consensus/logcache.go",
			Old:  "	if err := c.LogStore.StoreLogs(logs); err != nil {\n",
			New: `	c.writing.Wait()
	if c.leads {
		c.writing.Go(func() { _ = c.LogStore.StoreLogs(logs) })
	} else if err := c.LogStore.StoreLogs(logs); err != nil {
`,
		}},
	}
}
