package consensus

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft-wal/segment"
	"github.com/hashicorp/raft-wal/types"

	"tribune/impl/base/system"
)

// metaFile is the small file beside the log's segments that lists them, and holds the stable store, which
// includes raft's current term and vote. Every change replaces the whole file atomically and durably; changes are rare
// (an election, a new segment). The first line names the format and the CRC-32C of the rest.
const metaFile = "meta.json"

const metaHeader = "tribune raft meta 1 crc32c=%08x\n"

// metaStore implements raft-wal's types.MetaStore. (The default one uses a memory-mapped database.)
type metaStore struct {
	mu   sync.Mutex
	file string
	meta meta
}

type meta struct {
	Log    types.PersistentState
	Stable map[string][]byte
}

var _ types.MetaStore = (*metaStore)(nil)

func (m *metaStore) Load(dir string) (types.PersistentState, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.file = filepath.Join(dir, metaFile)
	// The file's directory entry may not be durable: the previous process may have ended because a sync failed.
	if err := system.SyncDir(dir); err != nil {
		return types.PersistentState{}, err
	}
	b, err := os.ReadFile(m.file)
	if errors.Is(err, fs.ErrNotExist) {
		m.meta = meta{Stable: map[string][]byte{}}
		return m.meta.Log, m.checkNoSegments(dir)
	}
	if err != nil {
		return types.PersistentState{}, err
	}
	if m.meta, err = decodeMeta(b); err != nil {
		return types.PersistentState{}, fmt.Errorf("%s is corrupt: %w", m.file, err)
	}
	if err := m.recoverTail(dir); err != nil {
		return types.PersistentState{}, err
	}
	return m.meta.Log, nil
}

// checkNoSegments returns an error if a directory without a meta file holds segments: raft-wal would delete
// them.
func (m *metaStore) checkNoSegments(dir string) error {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	for _, e := range entries {
		if filepath.Ext(e.Name()) == ".wal" {
			return fmt.Errorf("%s is missing, but %s exists", m.file, e.Name())
		}
	}
	return nil
}

// recoverTail repairs the last segment. If it is sealed on disk, recoverTail completes the rotation
// that raft-wal had begun. raft-wal first seals the segment on disk, and then records in the meta file that
// it is sealed and that another one follows. If only the first step was done, raft-wal would open the
// segment for writing and refuse every write.
func (m *metaStore) recoverTail(dir string) error {
	s := m.meta.Log
	if len(s.Segments) == 0 {
		return nil
	}
	s.Segments = slices.Clone(s.Segments)
	tail := &s.Segments[len(s.Segments)-1]
	if !tail.SealTime.IsZero() {
		return nil
	}
	contents, err := repair(filepath.Join(dir, segment.FileName(*tail)))
	if errors.Is(err, fs.ErrNotExist) {
		return nil // the previous process may have ended before it created the segment
	}
	if err != nil {
		return err
	}
	if contents.indexStart == 0 {
		return nil
	}
	tail.SealTime = time.Now()
	tail.IndexStart = contents.indexStart
	tail.MaxIndex = tail.BaseIndex + contents.entries - 1
	s.Segments = append(s.Segments, types.SegmentInfo{
		ID: s.NextSegmentID, BaseIndex: tail.MaxIndex + 1, MinIndex: tail.MaxIndex + 1,
		SizeLimit: tail.SizeLimit, Codec: tail.Codec, CreateTime: time.Now(),
	})
	s.NextSegmentID++
	return m.replace(meta{Log: s, Stable: m.meta.Stable})
}

func decodeMeta(b []byte) (meta, error) {
	bodyStart := bytes.IndexByte(b, '\n') + 1
	var sum uint32
	if _, err := fmt.Sscanf(string(b[:bodyStart]), metaHeader, &sum); err != nil {
		return meta{}, errors.New("unknown format of the first line")
	}
	if crc32.Checksum(b[bodyStart:], castagnoli()) != sum {
		return meta{}, errors.New("checksum mismatch")
	}
	var decoded meta
	if err := json.Unmarshal(b[bodyStart:], &decoded); err != nil {
		return meta{}, err
	}
	if decoded.Stable == nil {
		decoded.Stable = map[string][]byte{}
	}
	return decoded, nil
}

func castagnoli() *crc32.Table { return crc32.MakeTable(crc32.Castagnoli) }

// replace makes a new state durable, then uses it. After a failure the file may hold either state.
func (m *metaStore) replace(next meta) error {
	body, err := json.MarshalIndent(next, "", "\t")
	if err != nil {
		return fmt.Errorf("encode %s: %w", m.file, err)
	}
	header := fmt.Sprintf(metaHeader, crc32.Checksum(body, castagnoli()))
	if err := system.ReplaceFile(m.file, append([]byte(header), body...)); err != nil {
		return err
	}
	m.meta = next
	return nil
}

func (m *metaStore) CommitState(s types.PersistentState) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.replace(meta{Log: s, Stable: m.meta.Stable})
}

func (m *metaStore) GetStable(key []byte) ([]byte, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.meta.Stable[string(key)], nil
}

func (m *metaStore) SetStable(key, value []byte) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	stable := maps.Clone(m.meta.Stable)
	stable[string(key)] = bytes.Clone(value)
	return m.replace(meta{Log: m.meta.Log, Stable: stable})
}

func (m *metaStore) Close() error { return nil }
