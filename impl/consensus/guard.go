package consensus

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
	wal "github.com/hashicorp/raft-wal"
)

// guard wraps the log that raft uses. After the first failed write the log is not written again: a failed
// fsync leaves the content of the disk unknown, and a failed write leaves raft-wal with a wrong last entry.
// The owner of the Node is notified and must close it; a restarted Node reads the log from disk. Checksums
// verify each entry that is read.
type guard struct {
	*wal.WAL
	dir     string
	failed  chan error
	closing chan struct{}
	running atomic.Bool              // raft has started
	writing atomic.Pointer[logWrite] // nil between calls of StoreLogs

	pendingVoteTerm uint64 // the stored value of voteTermKey; its candidate may not be written yet
	vote            atomic.Pointer[Vote]

	mu  sync.Mutex
	err error // the first failure

	// readMu is read-locked by readers and write-locked by Close. raft-wal releases its state when it is
	// closed, so a concurrent reader would find none.
	readMu sync.RWMutex
}

var (
	_ raft.LogStore          = (*guard)(nil)
	_ raft.MonotonicLogStore = (*guard)(nil)
	_ raft.StableStore       = (*guard)(nil)
)

func newGuard(log *wal.WAL, dir string) *guard {
	return &guard{WAL: log, dir: dir, failed: make(chan error, 1), closing: make(chan struct{})}
}

// Vote is a server's last vote on disk.
type Vote struct {
	Term uint64 // 0: no vote yet
	For  string // the candidate's address, "IP:PORT"
}

// The keys of raft's term and last vote. For a vote, raft writes the term first and then the
// candidate.
const (
	termKey          = "CurrentTerm"
	voteTermKey      = "LastVoteTerm"
	voteCandidateKey = "LastVoteCand"
)

// readVote reads the last vote from the disk.
func (g *guard) readVote() error {
	term, err := g.GetUint64([]byte(voteTermKey))
	if err != nil {
		return err
	}
	candidate, err := g.Get([]byte(voteCandidateKey))
	if err != nil {
		return err
	}
	g.pendingVoteTerm = term
	g.vote.Store(&Vote{term, string(candidate)})
	return nil
}

// firstErr returns the first failure, if any.
func (g *guard) firstErr() error {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.err
}

// recordErr is fail for the result of a write. For a nil err it returns nil.
func (g *guard) recordErr(err error) error {
	if err == nil {
		return nil
	}
	return g.fail(fmt.Errorf("the raft log in %s cannot be written: %w", g.dir, err))
}

// fail refuses all further writes and notifies the Node's owner, unless that has happened. It returns the first failure.
func (g *guard) fail(err error) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.err == nil {
		g.err = err
		g.failed <- g.err
	}
	return g.err
}

// StoreLog implements raft.LogStore.
func (g *guard) StoreLog(l *raft.Log) error { return g.StoreLogs([]*raft.Log{l}) }

// StoreLogs implements raft.LogStore.
func (g *guard) StoreLogs(logs []*raft.Log) error {
	if err := g.firstErr(); err != nil {
		return err
	}
	defer g.beginWrite()()
	checksummed := make([]*raft.Log, len(logs))
	for i, l := range logs {
		c := *l
		c.Extensions = binary.BigEndian.AppendUint32(slices.Clone(l.Extensions), checksum(l))
		checksummed[i] = &c
	}
	return g.recordErr(g.WAL.StoreLogs(checksummed))
}

// logWrite is a running call of StoreLogs.
type logWrite struct {
	started time.Time
	done    chan struct{}
}

func (g *guard) beginWrite() (end func()) {
	w := &logWrite{time.Now(), make(chan struct{})}
	g.writing.Store(w)
	return func() {
		g.writing.Store(nil)
		close(w.done)
	}
}

// awaitStalledWrite waits for the end of a write that has already taken unusually long, and fails after timeout. A
// command in raft's queue cannot time out, so it would wait as long as the disk. A timeout of 0 accepts that.
func (g *guard) awaitStalledWrite(timeout time.Duration) error {
	const usual = 250 * time.Millisecond
	w := g.writing.Load()
	if w == nil || timeout == 0 || time.Since(w.started) < usual {
		return nil
	}
	select {
	case <-w.done:
		return nil
	case <-time.After(timeout):
		return raft.ErrEnqueueTimeout
	}
}

// Close implements io.Closer. Later reads of the log return an error.
func (g *guard) Close() error {
	g.readMu.Lock()
	defer g.readMu.Unlock()
	return g.WAL.Close()
}

// FirstIndex implements raft.LogStore.
func (g *guard) FirstIndex() (uint64, error) {
	g.readMu.RLock()
	defer g.readMu.RUnlock()
	return g.WAL.FirstIndex()
}

// LastIndex implements raft.LogStore.
func (g *guard) LastIndex() (uint64, error) {
	g.readMu.RLock()
	defer g.readMu.RUnlock()
	return g.WAL.LastIndex()
}

// GetLog implements raft.LogStore. An entry before the first index is not found; raft-wal would still
// read it if it is in the last segment.
func (g *guard) GetLog(index uint64, l *raft.Log) error {
	g.readMu.RLock()
	defer g.readMu.RUnlock()
	first, err := g.WAL.FirstIndex()
	if err != nil {
		return err
	}
	if index < first {
		return raft.ErrLogNotFound
	}
	if err := g.WAL.GetLog(index, l); err != nil {
		return err
	}
	end := len(l.Extensions) - crc32.Size
	if end < 0 {
		return errors.New("entry has no checksum")
	}
	sum := binary.BigEndian.Uint32(l.Extensions[end:])
	if l.Extensions = l.Extensions[:end]; checksum(l) != sum {
		return errors.New("checksum mismatch")
	}
	return nil
}

// checksum returns the CRC-32C of an entry's content. It is stored after the entry's extensions. raft-wal's
// GetLog verifies no checksum, and a leader sends the entries that it reads to the followers.
func checksum(l *raft.Log) uint32 {
	head := binary.BigEndian.AppendUint64(nil, l.Index)
	head = binary.BigEndian.AppendUint64(head, l.Term)
	head = binary.BigEndian.AppendUint64(head, uint64(len(l.Data)))
	sum := crc32.Checksum(append(head, byte(l.Type)), castagnoli())
	return crc32.Update(crc32.Update(sum, castagnoli(), l.Data), castagnoli(), l.Extensions)
}

// DeleteRange implements raft.LogStore.
func (g *guard) DeleteRange(first, last uint64) error {
	if err := g.firstErr(); err != nil {
		return err
	}
	if err := g.awaitRotation(); err != nil {
		return err
	}
	return g.recordErr(g.WAL.DeleteRange(first, last))
}

// awaitRotation waits for a pending segment rotation. raft-wal rotates in the background, and seals the
// wrong segment if the log is truncated meanwhile. Only its StoreLogs waits for a rotation, so
// awaitRotation stores an entry with index 0, which raft-wal refuses after the wait. An empty log is
// skipped: it has no rotation pending, and raft-wal would replace its segment before refusing the entry.
func (g *guard) awaitRotation() error {
	last, err := g.LastIndex()
	if err != nil {
		return err
	}
	if last > 0 {
		_ = g.WAL.StoreLogs([]*raft.Log{{}}) // always an error
	}
	return nil
}

// Set implements raft.StableStore.
func (g *guard) Set(key, value []byte) error {
	err := g.writeStable(func() error { return g.WAL.Set(key, value) })
	if err == nil && string(key) == voteCandidateKey {
		g.vote.Store(&Vote{g.pendingVoteTerm, string(value)})
	}
	return err
}

// SetUint64 implements raft.StableStore.
func (g *guard) SetUint64(key []byte, value uint64) error {
	if string(key) == termKey && !g.running.Load() {
		// At its start raft writes the term that it has just read. The log is replayed by then, so nothing must fail.
		if stored, err := g.GetUint64(key); err == nil && stored == value {
			return nil
		}
	}
	err := g.writeStable(func() error { return g.WAL.SetUint64(key, value) })
	switch {
	case string(key) == voteTermKey:
		if err == nil {
			g.pendingVoteTerm = value
		}
	case err != nil && g.running.Load():
		// raft panics if it cannot write its term, so the write blocks until the Node closes. The log refuses
		// all writes by then, so no vote or entry follows.
		<-g.closing
		return nil
	}
	return err
}

// writeStable writes to the stable store, unless an earlier write has failed. A failure to store a vote must be
// returned to raft, or raft would grant the vote: even a transport that has just closed can still send the response.
func (g *guard) writeStable(write func() error) error {
	if err := g.firstErr(); err != nil {
		return err
	}
	return g.recordErr(write())
}
