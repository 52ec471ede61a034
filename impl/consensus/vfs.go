package consensus

import (
	"os"
	"path/filepath"
	"sync"

	"github.com/hashicorp/raft-wal/types"

	"tribune/impl/base/system"
)

// vfs implements raft-wal's types.VFS. Unlike the default implementation, it works on Windows.
type vfs struct{}

var _ types.VFS = vfs{}

func (vfs) ListDir(dir string) ([]string, error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	names := []string{}
	for _, e := range entries {
		if !e.IsDir() {
			names = append(names, e.Name())
		}
	}
	return names, nil
}

func (vfs) Create(dir, name string, size uint64) (types.WritableFile, error) {
	f, err := system.OpenFile(filepath.Join(dir, name), os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return nil, err
	}
	if err := f.Truncate(int64(size)); err != nil {
		_ = f.Close()
		return nil, err
	}
	return &segmentFile{File: f, dir: dir}, nil
}

func (vfs) Delete(dir, name string) error {
	if err := os.Remove(filepath.Join(dir, name)); err != nil {
		return err
	}
	return system.SyncDir(dir)
}

func (vfs) OpenReader(dir, name string) (types.ReadableFile, error) {
	return system.OpenFile(filepath.Join(dir, name), os.O_RDONLY, 0)
}

func (vfs) OpenWriter(dir, name string) (types.WritableFile, error) {
	f, err := system.OpenFile(filepath.Join(dir, name), os.O_RDWR, 0)
	if err != nil {
		return nil, err
	}
	return &segmentFile{File: f, dir: dir, dirSynced: true}, nil
}

// segmentFile is a writable file of the log. The name of a new one becomes durable at its first Sync, and is not
// relied on before.
type segmentFile struct {
	*os.File
	dir string

	mu        sync.Mutex
	dirSynced bool
}

func (s *segmentFile) Sync() error {
	if err := system.SyncData(s.File); err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.dirSynced {
		return nil
	}
	if err := system.SyncDir(s.dir); err != nil {
		return err
	}
	s.dirSynced = true
	return nil
}
