package migrate

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	walfs "github.com/hashicorp/raft-wal/fs"
	"github.com/hashicorp/raft-wal/segment"
	"github.com/hashicorp/raft-wal/types"
	"go.etcd.io/bbolt"

	"tribune/impl/backup/archive"
	"tribune/impl/backup/snapshot"
)

// ReadDataDir reads the newest snapshot in the data directory of a stopped Consul server, and counts
// the log entries that follow it. They are not applied, since that would require Consul's whole state machine.
func ReadDataDir(dir string) (s *snapshot.Snapshot, laterEntries uint64, err error) {
	dir = filepath.Join(dir, "raft")
	newest, err := newestSnapshot(filepath.Join(dir, "snapshots"))
	if err != nil {
		return nil, 0, err
	}
	f, err := os.Open(filepath.Join(newest, archive.StateFile))
	if err != nil {
		return nil, 0, err
	}
	defer f.Close()
	if s, err = snapshot.Read(archive.File(f)); err != nil {
		return nil, 0, err
	}
	last, err := lastBoltIndex(filepath.Join(dir, "raft.db")) // as in Consul, it takes precedence over a WAL
	if errors.Is(err, fs.ErrNotExist) {
		last, err = lastWALIndex(filepath.Join(dir, "wal"))
	}
	if err != nil {
		return nil, 0, fmt.Errorf("read the raft log in %s: %w; to ignore the log, use %s as the source", dir, err, f.Name())
	}
	return s, max(last, s.Meta.Index) - s.Meta.Index, nil
}

// newestSnapshot returns the newest of the directories named TERM-INDEX-MILLISECONDS.
func newestSnapshot(dir string) (string, error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return "", fmt.Errorf("the source is unreadable or not the data directory of a Consul server: %w", err)
	}
	var name string
	var newest []uint64
	for _, e := range entries {
		id := make([]uint64, 3)
		_, err := fmt.Sscanf(e.Name(), "%d-%d-%d", &id[0], &id[1], &id[2])
		if err == nil && !strings.HasSuffix(e.Name(), ".tmp") && slices.Compare(id, newest) > 0 {
			name, newest = e.Name(), id
		}
	}
	if name == "" {
		return "", fmt.Errorf("%s contains no Consul snapshot: start Consul and migrate from its HTTP API", dir)
	}
	return filepath.Join(dir, name), nil
}

func lastBoltIndex(file string) (last uint64, err error) {
	db, err := bbolt.Open(file, 0, &bbolt.Options{ReadOnly: true, Timeout: time.Second})
	if err != nil {
		return 0, fmt.Errorf("open raft.db (is Consul stopped?): %w", err)
	}
	defer db.Close()
	err = db.View(func(tx *bbolt.Tx) error {
		logs := tx.Bucket([]byte("logs"))
		if logs == nil {
			return errors.New("raft.db holds no log")
		}
		if key, _ := logs.Cursor().Last(); len(key) == 8 {
			last = binary.BigEndian.Uint64(key)
		}
		return nil
	})
	return last, err
}

func lastWALIndex(dir string) (last uint64, err error) {
	err = segment.NewFiler(dir, walfs.New()).DumpLogs(0, 0, func(_ types.SegmentInfo, e types.LogEntry) (bool, error) {
		last = max(last, e.Index)
		return true, nil
	})
	return last, err
}
