package consensus

import (
	"bufio"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"hash"
	"hash/crc32"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft"

	"tribune/impl/base/system"
)

// A snapshot is one file, TERM-INDEX.snap (both in hex): the line snapshotMagic, the length of the metadata (4
// bytes, big endian), the metadata (a raft.SnapshotMeta as JSON), the state, and a trailer of
// the state's length (8 bytes) and the CRC-32C of everything before the trailer (4 bytes). It is
// written under a temporary name and renamed once it is durable, so a .snap file is complete.
const (
	snapshotMagic  = "tribune snapshot 1\n"
	snapshotSuffix = ".snap"
	snapshotTemp   = ".writing"
	trailerSize    = 12
	maxMetadata    = 1 << 20
)

// snapshotStore implements raft.SnapshotStore. It keeps the two newest snapshots.
type snapshotStore struct {
	dir string
	log *slog.Logger

	renameMu sync.Mutex // held while a snapshot is renamed into place; see localSnapshot
	newest   uint64     // the index of the last snapshot renamed since the store was opened

	// start is the ID of the snapshot from which the server starts, or "" if it has none. It is nil before check, and
	// once raft runs. See listStart.
	start atomic.Pointer[string]
}

const retainedSnapshots = 2

func openSnapshots(dir string, log *slog.Logger) (*snapshotStore, error) {
	if err := system.MakeDir(dir, 0o700); err != nil {
		return nil, err
	}
	s := &snapshotStore{dir: dir, log: log}
	names, err := s.names(snapshotTemp)
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		if err := system.Remove(filepath.Join(dir, name)); err != nil {
			return nil, fmt.Errorf("remove an incomplete snapshot: %w", err)
		}
	}
	// The newest snapshot's name may not be durable: the process may have ended because the sync of its
	// directory failed.
	return s, system.SyncDir(dir)
}

// names lists the files with a suffix, newest first.
func (s *snapshotStore) names(suffix string) ([]string, error) {
	entries, err := os.ReadDir(s.dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) { // Create restores the directory
		return nil, err
	}
	var names []string
	for _, e := range entries {
		if strings.HasSuffix(e.Name(), suffix) {
			names = append(names, e.Name())
		}
	}
	slices.Reverse(names)
	return names, nil
}

// Create implements raft.SnapshotStore.
func (s *snapshotStore) Create(version raft.SnapshotVersion, index, term uint64,
	configuration raft.Configuration, configurationIndex uint64, _ raft.Transport) (raft.SnapshotSink, error) {
	meta := raft.SnapshotMeta{
		Version: version, ID: fmt.Sprintf("%016x-%016x", term, index), Index: index, Term: term,
		Configuration: configuration, ConfigurationIndex: configurationIndex,
	}
	metadata, err := json.Marshal(meta)
	if err != nil {
		return nil, fmt.Errorf("encode snapshot metadata: %w", err)
	}
	name := filepath.Join(s.dir, meta.ID+snapshotTemp)
	var f *os.File
	err = system.InDir(s.dir, func() (err error) {
		f, err = system.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
		return err
	})
	if err != nil {
		return nil, err
	}
	sink := &snapshotSink{store: s, id: meta.ID, index: index, file: f, sum: crc32.New(castagnoli())}
	sink.out = bufio.NewWriterSize(io.MultiWriter(f, sink.sum), 1<<16)
	head := binary.BigEndian.AppendUint32([]byte(snapshotMagic), uint32(len(metadata)))
	if _, err := sink.out.Write(append(head, metadata...)); err != nil {
		return nil, errors.Join(err, sink.Cancel())
	}
	return sink, nil
}

type snapshotSink struct {
	store *snapshotStore
	id    string
	index uint64
	local *localSnapshot // nil: sent by a leader, or written by storage.recover
	file  *os.File       // nil once renamed or canceled
	sum   hash.Hash32
	out   *bufio.Writer
	size  uint64
}

func (sink *snapshotSink) ID() string { return sink.id }

func (sink *snapshotSink) Write(p []byte) (int, error) {
	n, err := sink.out.Write(p)
	sink.size += uint64(n)
	return n, err
}

func (sink *snapshotSink) path(suffix string) string {
	return filepath.Join(sink.store.dir, sink.id+suffix)
}

// Close makes the snapshot durable and gives it its final name. After an error the temporary file is removed; if
// only the sync of the directory failed, the renamed file stays.
func (sink *snapshotSink) Close() error {
	if sink.file == nil {
		return nil
	}
	err := sink.write()
	if err == nil {
		err = sink.rename()
	}
	if err != nil {
		return errors.Join(fmt.Errorf("write snapshot %s: %w", sink.id, err), sink.Cancel())
	}
	sink.store.reap()
	return nil
}

// write completes the file and makes it durable.
func (sink *snapshotSink) write() error {
	if err := sink.out.Flush(); err != nil {
		return err
	}
	trailer := binary.BigEndian.AppendUint64(nil, sink.size)
	trailer = binary.BigEndian.AppendUint32(trailer, sink.sum.Sum32())
	if _, err := sink.file.Write(trailer); err != nil {
		return err
	}
	if err := sink.file.Sync(); err != nil {
		return err
	}
	return sink.file.Close()
}

// rename gives the snapshot its final name, unless it is a local snapshot that was superseded. For a local
// snapshot, renameMu stays locked until localSnapshot.Release.
func (sink *snapshotSink) rename() error {
	s := sink.store
	s.renameMu.Lock()
	if sink.local == nil {
		defer s.renameMu.Unlock()
	} else if sink.local.lockedStore = s; sink.index < s.newest {
		return errSuperseded
	}
	if err := system.Rename(sink.path(snapshotTemp), sink.path(snapshotSuffix)); err != nil {
		return err
	}
	sink.file = nil
	s.newest = sink.index
	if s.start.Load() != nil { // a recovery has written this one
		s.start.Store(&sink.id)
	}
	if err := system.SyncDir(s.dir); err != nil {
		return err
	}
	if sink.local != nil {
		return nil
	}
	return s.removeAfter(sink.id + snapshotSuffix)
}

// removeAfter durably removes the snapshots that the next start would prefer to the named one. There are some only if
// the leader's snapshot replaces a longer one of a recovery (see Node.isProvisional).
func (s *snapshotStore) removeAfter(name string) error {
	names, err := s.names(snapshotSuffix)
	if err != nil {
		return err
	}
	for _, other := range names {
		if other <= name {
			break
		}
		if err := errors.Join(system.Remove(filepath.Join(s.dir, other)), system.SyncDir(s.dir)); err != nil {
			return err
		}
	}
	return nil
}

// Cancel drops the snapshot.
func (sink *snapshotSink) Cancel() error {
	if sink.file == nil {
		return nil
	}
	_ = sink.file.Close() // it may be closed already, and is removed next
	sink.file = nil
	return os.Remove(sink.path(snapshotTemp))
}

// reap removes all but the newest snapshots. A failure to remove one costs only disk space.
func (s *snapshotStore) reap() {
	names, err := s.names(snapshotSuffix)
	for _, name := range names[min(retainedSnapshots, len(names)):] {
		err = errors.Join(err, os.Remove(filepath.Join(s.dir, name)))
	}
	if err != nil {
		s.log.Warn("could not remove old snapshots", "error", err)
	}
}

// List implements raft.SnapshotStore, newest first. Once raft runs, unreadable snapshots are logged and left out.
func (s *snapshotStore) List() ([]*raft.SnapshotMeta, error) {
	if id := s.start.Load(); id != nil {
		return s.listStart(*id)
	}
	names, err := s.names(snapshotSuffix)
	if err != nil {
		return nil, err
	}
	var list []*raft.SnapshotMeta
	for _, name := range names {
		meta, r, err := s.Open(strings.TrimSuffix(name, snapshotSuffix))
		if system.IsOutOfDescriptors(err) {
			return nil, err // says nothing about the file
		}
		if err != nil {
			s.log.Error("ignoring an unreadable snapshot", "error", err)
			continue
		}
		list = append(list, meta)
		_ = r.Close() // opened read-only
	}
	return list, nil
}

// listStart lists only the snapshot that check has chosen. raft would take the newest that it can read, and a failing
// disk may let it read another one than check did. After an older one, the log may lack committed entries. After a newer
// one, raft skips entries that the replay has not applied.
func (s *snapshotStore) listStart(id string) ([]*raft.SnapshotMeta, error) {
	if id == "" {
		return nil, nil
	}
	meta, r, err := s.Open(id)
	if err != nil {
		return nil, err
	}
	_ = r.Close() // opened read-only
	return []*raft.SnapshotMeta{meta}, nil
}

// endStart makes List return all snapshots again.
func (s *snapshotStore) endStart() { s.start.Store(nil) }

// check returns an error if the snapshots and the log, which holds the entries first to last, do
// not form a complete state. A corrupt snapshot is tolerated if the log has every entry from an older
// snapshot (or from index 1) up to the corrupt snapshot's index. check returns the newest intact snapshot,
// with index 0 if there is none. Until endStart, List has no other.
func (s *snapshotStore) check(first, last uint64) (intact raft.SnapshotMeta, err error) {
	names, err := s.names(snapshotSuffix)
	if err != nil {
		return intact, err
	}
	var corruptIndex uint64 // last entry of a corrupt newer snapshot
	var corrupt error
	for _, name := range names {
		meta, r, err := s.Open(strings.TrimSuffix(name, snapshotSuffix))
		if err == nil {
			_ = r.Close() // opened read-only
			intact = *meta
			break
		}
		if system.IsOutOfDescriptors(err) {
			return intact, err
		}
		if corrupt != nil {
			continue
		}
		corrupt = err
		if _, err := fmt.Sscanf(name, "%x-%x", new(uint64), &corruptIndex); err != nil {
			return intact, fmt.Errorf("%s: invalid snapshot name", filepath.Join(s.dir, name))
		}
	}
	switch {
	case corrupt != nil && (first == 0 || first > intact.Index+1 || last < corruptIndex):
		return intact, corrupt
	case first > intact.Index+1:
		return intact, fmt.Errorf("%s holds no snapshot up to entry %d, where the log begins", s.dir, first)
	}
	s.start.Store(new(intact.ID))
	return intact, nil
}

// Open implements raft.SnapshotStore. It verifies the whole file before it returns the first byte.
func (s *snapshotStore) Open(id string) (*raft.SnapshotMeta, io.ReadCloser, error) {
	name := filepath.Join(s.dir, id+snapshotSuffix)
	f, err := system.OpenFile(name, os.O_RDONLY, 0)
	if err != nil {
		return nil, nil, err
	}
	meta, state, err := ReadSnapshotFile(f)
	if err != nil {
		_ = f.Close() // opened read-only
		return nil, nil, err
	}
	return meta, &snapshotReader{state, f, EntryID{meta.Index, meta.Term}}, nil
}

// IsSnapshotFile reports whether f begins like the snapshot files of a server. It does not change f's offset.
func IsSnapshotFile(f *os.File) bool {
	head := make([]byte, len(snapshotMagic))
	_, err := f.ReadAt(head, 0)
	return err == nil && string(head) == snapshotMagic
}

// ReadSnapshotFile verifies a snapshot file of a server, and returns its metadata and what the state machine wrote.
func ReadSnapshotFile(f *os.File) (*raft.SnapshotMeta, io.Reader, error) {
	meta, start, err := checkSnapshot(f)
	if err != nil {
		return nil, nil, fmt.Errorf("%s is corrupt or unreadable: %w", f.Name(), err)
	}
	return meta, bufio.NewReaderSize(io.NewSectionReader(f, start, meta.Size), 1<<16), nil
}

type snapshotReader struct {
	io.Reader
	io.Closer
	last EntryID // the snapshot's last entry
}

// checkSnapshot verifies a snapshot file, and returns its metadata and the offset of its state.
func checkSnapshot(f *os.File) (*raft.SnapshotMeta, int64, error) {
	info, err := f.Stat()
	if err != nil {
		return nil, 0, err
	}
	end := info.Size() - trailerSize
	head := make([]byte, len(snapshotMagic)+4)
	if end < int64(len(head)) {
		return nil, 0, errors.New("file too short")
	}
	if _, err := f.ReadAt(head, 0); err != nil {
		return nil, 0, err
	}
	length := int64(binary.BigEndian.Uint32(head[len(snapshotMagic):]))
	start := int64(len(head)) + length
	if string(head[:len(snapshotMagic)]) != snapshotMagic || length > maxMetadata || start > end {
		return nil, 0, errors.New("invalid or truncated header")
	}
	trailer := make([]byte, trailerSize)
	if _, err := f.ReadAt(trailer, end); err != nil && !errors.Is(err, io.EOF) {
		return nil, 0, err
	}
	sum := crc32.New(castagnoli())
	if _, err := io.Copy(sum, io.NewSectionReader(f, 0, end)); err != nil {
		return nil, 0, err
	}
	if sum.Sum32() != binary.BigEndian.Uint32(trailer[8:]) || int64(binary.BigEndian.Uint64(trailer)) != end-start {
		return nil, 0, errors.New("checksum mismatch or wrong length")
	}
	metadata := make([]byte, length)
	if _, err := f.ReadAt(metadata, int64(len(head))); err != nil {
		return nil, 0, err
	}
	var meta raft.SnapshotMeta
	if err := json.Unmarshal(metadata, &meta); err != nil {
		return nil, 0, err
	}
	meta.Size = end - start
	return &meta, start, nil
}
