package consensus

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"time"

	"github.com/hashicorp/raft"

	"tribune/impl/system"
)

// raft does not store its commit index, so a restarted server would have the state of its last snapshot until it hears
// from a leader. A server therefore notes its last applied entry in committedFile, in the background, and replays its
// log up to there when it starts. The note is a hint: raft's safety does not depend on it, and it may lag or be lost.
// (raft's own RestoreCommittedLogs stores the index with the next entry, and so never covers an idle cluster's last write.)
const committedFile = "committed"

const (
	noteInterval = time.Second // minimum time between two notes
	replayBatch  = 64          // entries

	// maxUnapplied is the longest period of writes that a restarted server may lack, and still have a recent state.
	maxUnapplied = 5 * time.Second
)

// encodeNote returns the content of committedFile. The checksum also covers the server's ID, and so ties it to one log.
//
//	index (8 bytes) | term (8 bytes) | CRC-32C (4 bytes)
func encodeNote(serverID string, e EntryID) []byte {
	b := binary.BigEndian.AppendUint64(nil, e.Index)
	b = binary.BigEndian.AppendUint64(b, e.Term)
	return binary.BigEndian.AppendUint32(b, crc32.Checksum(append([]byte(serverID), b...), castagnoli()))
}

func decodeNote(serverID string, b []byte) (e EntryID, ok bool) {
	if len(b) < 16 {
		return EntryID{}, false
	}
	e = EntryID{Index: binary.BigEndian.Uint64(b), Term: binary.BigEndian.Uint64(b[8:])}
	return e, bytes.Equal(b, encodeNote(serverID, e))
}

// startNotes keeps committedFile up to date. The function that it returns writes a last note, and waits for that.
func (n *Node) startNotes() (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		var noted uint64
		for ctx.Err() == nil {
			n.state.await(ctx, noted+1)
			noted = n.note(noted)
			select {
			case <-ctx.Done():
			case <-time.After(noteInterval):
			}
		}
		n.note(noted)
	}()
	return func() {
		cancel()
		<-done
	}
}

// note writes the last applied entry if it comes after the index noted. It returns the index that the disk now covers.
func (n *Node) note(noted uint64) uint64 {
	applied := n.LastApplied()
	if applied.Index == noted || applied.Term == 0 { // without a term, the state is that of a snapshot on disk
		return applied.Index
	}
	// The file is overwritten in place: that takes one sync, and no free space.
	f, err := system.OpenFile(filepath.Join(n.config.Dir, committedFile), os.O_WRONLY|os.O_CREATE, 0o600)
	if err == nil {
		_, err = f.Write(encodeNote(n.id, applied))
		err = errors.Join(err, system.SyncData(f), f.Close())
	}
	if err == nil && !n.noteLinked {
		err = system.SyncDir(n.config.Dir)
		n.noteLinked = err == nil
	}
	if err != nil {
		n.config.Logger.Debug("could not note the last committed entry", "error", err)
		return noted
	}
	return applied.Index
}

// replay applies the snapshot and the log up to the entry in committedFile, before raft starts. It reports whether that
// file is intact.
func (n *Node) replay(newest raft.SnapshotMeta) (intact bool, err error) {
	b, _ := os.ReadFile(filepath.Join(n.config.Dir, committedFile)) // unreadable counts as lost
	committed, intact := decodeNote(n.id, b)
	if !intact || committed.Index <= newest.Index || n.state.index.Load() > 0 {
		return intact, nil
	}
	if e, err := n.Entry(committed.Index); err != nil || e.Term != committed.Term {
		return false, nil
	}
	if newest.Index > 0 {
		_, content, err := n.snapshots.Open(newest.ID)
		if err != nil {
			return false, err
		}
		defer content.Close()
		if err := n.state.Restore(content); err != nil {
			return false, err
		}
	}
	var batch []*raft.Log
	size := 0
	for i := newest.Index + 1; i <= committed.Index; i++ {
		entry := new(raft.Log)
		if err := n.log.GetLog(i, entry); err != nil {
			return false, fmt.Errorf("entry %d: %w", i, err)
		}
		if entry.Type == raft.LogCommand || entry.Type == raft.LogConfiguration { // as raft does
			batch = append(batch, entry)
			size += len(entry.Data)
		}
		isFull := len(batch) == replayBatch || size >= maxMessage
		if isFull || len(batch) > 0 && i == committed.Index {
			n.state.apply(batch)
			batch = nil
			size = 0
		}
	}
	n.state.resume(newest.Index)
	return true, nil
}

// Recent reports whether the state machine has all that this server applied before its restart, except for
// the last moments.
func (n *Node) Recent() bool {
	next, last := n.state.index.Load()+1, n.raft.LastIndex()
	var oldest, newest raft.Log
	for ; next <= last; next++ {
		if n.entries.GetLog(next, &oldest) != nil {
			return false
		}
		if oldest.Type == raft.LogCommand {
			return n.noteIntact && n.entries.GetLog(last, &newest) == nil && newest.AppendedAt.Sub(oldest.AppendedAt) <= maxUnapplied
		}
	}
	return n.hadState
}
