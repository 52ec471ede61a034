package hosttest

import (
	"cmp"
	"errors"
	"io"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"tribune/impl/host"
)

// Disk is a host.FS in memory that models the interface's durability rules. In a
// power failure it may lose each unsynced sector of a file and each unsynced name in a directory,
// independently. After a failed sync, reads return the written bytes, but they are not durable.
type Disk struct {
	mu         sync.Mutex
	live       map[string]*inode // the state that programs see, by clean path
	durable    map[string]*inode // the names as of their directory's last sync, or the last power failure
	locks      map[string]*lock
	generation int // incremented by each power failure, which invalidates open files
	fault      func(op, name string) error
}

// inode is a file or a directory.
type inode struct {
	dir     bool
	live    []byte
	durable []byte
	dirty   map[int]bool // sectors changed since the last sync, successful or not
	resized bool         // the length has changed since the last sync, successful or not
}

const sectorSize = 512

var errPowerFailure = errors.New("the disk lost power after this handle was opened")

// NewDisk returns an empty disk.
func NewDisk() *Disk {
	root := &inode{dir: true}
	return &Disk{live: map[string]*inode{"/": root}, durable: map[string]*inode{"/": root}, locks: map[string]*lock{}}
}

// Fail sets a function that the disk calls before each of these operations: "create", "read", "write",
// "truncate", "sync", "syncdir", "rename", "remove" and "mkdir". If it returns an error, the operation
// fails with that error. A failed write still writes the first half of its data.
// A nil function injects no errors.
func (d *Disk) Fail(fault func(op, name string) error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.fault = fault
}

// injectedError returns the injected error of an operation. The caller holds mu.
func (d *Disk) injectedError(op, name string) error {
	if d.fault == nil {
		return nil
	}
	if err := d.fault(op, name); err != nil {
		return &fs.PathError{Op: op, Path: name, Err: err}
	}
	return nil
}

// PowerFailure drops a random subset of the unsynced changes, invalidates open files and releases all locks.
func (d *Disk) PowerFailure(r *rand.Rand) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.generation++
	d.locks = map[string]*lock{}
	names := maps.Clone(d.live)
	maps.Copy(names, d.durable)
	for _, name := range slices.Sorted(maps.Keys(names)) {
		current, old := d.live[name], d.durable[name]
		if current != old && r.IntN(2) == 0 {
			current = old
		}
		switch {
		case current == nil || d.live[path.Dir(name)] == nil:
			delete(d.live, name)
		default:
			d.live[name] = current
		}
	}
	for _, name := range slices.Sorted(maps.Keys(d.live)) {
		d.live[name].powerFailure(r)
	}
	d.durable = maps.Clone(d.live)
}

func (n *inode) powerFailure(r *rand.Rand) {
	size := len(n.live)
	if !n.resized || r.IntN(2) == 0 {
		size = len(n.durable)
	}
	content := make([]byte, size)
	copy(content, n.durable)
	for _, s := range slices.Sorted(maps.Keys(n.dirty)) {
		if from := s * sectorSize; from < size && r.IntN(2) == 0 {
			sector := content[from:min(from+sectorSize, size)]
			clear(sector)
			if from < len(n.live) {
				copy(sector, n.live[from:])
			}
		}
	}
	n.live = content
	n.durable = slices.Clone(content)
	n.dirty = nil
	n.resized = false
}

// markDirty marks the sectors that overlap the byte range [from, to) as dirty. If the range is empty, it
// marks the sector of from, unless from is at a sector boundary.
func (n *inode) markDirty(from, to int) {
	if n.dirty == nil {
		n.dirty = map[int]bool{}
	}
	for s := from / sectorSize; s*sectorSize < to; s++ {
		n.dirty[s] = true
	}
}

func (n *inode) resize(size int) {
	n.markDirty(min(size, len(n.live)), max(size, len(n.live)))
	n.resized = n.resized || size != len(n.live)
	content := make([]byte, size)
	copy(content, n.live)
	n.live = content
}

func (n *inode) sync() {
	size := len(n.live)
	if !n.resized { // the length may have been lost by a failed sync
		size = len(n.durable)
		for s := range n.dirty {
			size = max(size, min((s+1)*sectorSize, len(n.live)))
		}
	}
	durable := make([]byte, size)
	copy(durable, n.durable)
	for s := range n.dirty {
		if from := s * sectorSize; from < size {
			copy(durable[from:min(from+sectorSize, size)], n.live[from:])
		}
	}
	n.durable = durable
}

// checkParent returns an error if a name cannot exist: its directory is missing, or is a file. The caller
// holds mu.
func (d *Disk) checkParent(op, name string) error {
	dir := path.Dir(clean(name))
	if n := d.live[dir]; n != nil && n.dir {
		return nil
	}
	for d.live[dir] == nil {
		dir = path.Dir(dir)
	}
	if d.live[dir].dir {
		return &fs.PathError{Op: op, Path: name, Err: fs.ErrNotExist}
	}
	return &fs.PathError{Op: op, Path: name, Err: syscall.ENOTDIR}
}

func clean(name string) string { return path.Clean("/" + name) }

// OpenFile implements host.FS.
func (d *Disk) OpenFile(name string, flag int, _ fs.FileMode) (host.File, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	p := clean(name)
	if err := d.checkParent("open", name); err != nil {
		return nil, err
	}
	n := d.live[p]
	writable := flag&(os.O_WRONLY|os.O_RDWR) != 0
	switch {
	case n != nil && flag&os.O_EXCL != 0:
		return nil, &fs.PathError{Op: "open", Path: name, Err: fs.ErrExist}
	case n != nil && n.dir && (writable || flag&os.O_CREATE != 0):
		return nil, &fs.PathError{Op: "open", Path: name, Err: syscall.EISDIR}
	case n == nil && flag&os.O_CREATE == 0:
		return nil, &fs.PathError{Op: "open", Path: name, Err: fs.ErrNotExist}
	case n == nil:
		if err := d.injectedError("create", name); err != nil {
			return nil, err
		}
		n = &inode{}
		d.live[p] = n
	}
	if flag&os.O_TRUNC != 0 && len(n.live) > 0 {
		if err := d.injectedError("truncate", name); err != nil {
			return nil, err
		}
		n.resize(0)
	}
	return &file{
		disk: d, generation: d.generation, name: name, node: n,
		readable: flag&os.O_WRONLY == 0, writable: writable, append: flag&os.O_APPEND != 0,
	}, nil
}

// MkdirAll implements host.FS.
func (d *Disk) MkdirAll(name string, _ fs.FileMode) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	dir := "/"
	for _, elem := range strings.FieldsFunc(clean(name), func(r rune) bool { return r == '/' }) {
		dir = path.Join(dir, elem)
		if n := d.live[dir]; n != nil && !n.dir {
			return &fs.PathError{Op: "mkdir", Path: name, Err: syscall.ENOTDIR}
		} else if n != nil {
			continue
		}
		if err := d.injectedError("mkdir", dir); err != nil {
			return err
		}
		d.live[dir] = &inode{dir: true}
	}
	return nil
}

// ReadDir implements host.FS.
func (d *Disk) ReadDir(name string) ([]fs.DirEntry, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	dir := clean(name)
	if err := d.checkParent("open", path.Join(dir, "entry")); err != nil {
		return nil, err
	}
	var entries []fs.DirEntry
	for p, n := range d.live {
		if p != "/" && path.Dir(p) == dir {
			entries = append(entries, fs.FileInfoToDirEntry(info{path.Base(p), int64(len(n.live)), n.dir}))
		}
	}
	slices.SortFunc(entries, func(a, b fs.DirEntry) int { return cmp.Compare(a.Name(), b.Name()) })
	return entries, nil
}

// Stat implements host.FS.
func (d *Disk) Stat(name string) (fs.FileInfo, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	n := d.live[clean(name)]
	if err := d.checkParent("stat", name); n == nil && err != nil {
		return nil, err
	}
	if n == nil {
		return nil, &fs.PathError{Op: "stat", Path: name, Err: fs.ErrNotExist}
	}
	return info{path.Base(name), int64(len(n.live)), n.dir}, nil
}

// Rename implements host.FS for files only; renaming a directory fails.
func (d *Disk) Rename(oldName, newName string) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	from, to := clean(oldName), clean(newName)
	if err := cmp.Or(d.checkParent("rename", oldName), d.checkParent("rename", newName)); err != nil {
		return err
	}
	var cause error
	switch old, replaced := d.live[from], d.live[to]; {
	case old == nil:
		cause = fs.ErrNotExist
	case replaced != nil && replaced.dir:
		cause = fs.ErrExist
	case old.dir:
		cause = errors.ErrUnsupported
	}
	if cause != nil {
		return &fs.PathError{Op: "rename", Path: oldName, Err: cause}
	}
	if err := d.injectedError("rename", newName); err != nil {
		return err
	}
	moved := d.live[from]
	delete(d.live, from)
	d.live[to] = moved
	return nil
}

// Remove implements host.FS.
func (d *Disk) Remove(name string) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	p := clean(name)
	if d.live[p] == nil {
		return &fs.PathError{Op: "remove", Path: name, Err: fs.ErrNotExist}
	}
	for other := range d.live {
		if path.Dir(other) == p && other != p {
			return &fs.PathError{Op: "remove", Path: name, Err: syscall.ENOTEMPTY}
		}
	}
	if err := d.injectedError("remove", name); err != nil {
		return err
	}
	delete(d.live, p)
	return nil
}

// RemoveAll implements host.FS.
func (d *Disk) RemoveAll(name string) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if err := d.injectedError("remove", name); err != nil {
		return err
	}
	maps.DeleteFunc(d.live, func(p string, _ *inode) bool {
		return p == clean(name) || strings.HasPrefix(p, clean(name)+"/")
	})
	return nil
}

// SyncDir implements host.FS.
func (d *Disk) SyncDir(name string) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	dir := clean(name)
	if d.live[dir] == nil {
		return &fs.PathError{Op: "syncdir", Path: name, Err: fs.ErrNotExist}
	}
	if err := d.injectedError("syncdir", name); err != nil {
		return err
	}
	maps.DeleteFunc(d.durable, func(p string, _ *inode) bool { return p != "/" && path.Dir(p) == dir })
	for p, n := range d.live {
		if path.Dir(p) == dir {
			d.durable[p] = n
		}
	}
	return nil
}

// Lock implements host.FS.
func (d *Disk) Lock(name string) (io.Closer, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	p := clean(name)
	if err := d.checkParent("lock", name); err != nil {
		return nil, err
	}
	if d.locks[p] != nil {
		return nil, &fs.PathError{Op: "lock", Path: name, Err: syscall.EWOULDBLOCK}
	}
	if d.live[p] == nil {
		if err := d.injectedError("create", name); err != nil {
			return nil, err
		}
		d.live[p] = &inode{}
	}
	l := &lock{disk: d, name: name}
	d.locks[p] = l
	return l, nil
}

// lock is a held lock. Its fields are guarded by Disk.mu.
type lock struct {
	disk   *Disk
	name   string
	closed bool
}

func (l *lock) Close() error {
	l.disk.mu.Lock()
	defer l.disk.mu.Unlock()
	if l.closed {
		return &fs.PathError{Op: "close", Path: l.name, Err: fs.ErrClosed}
	}
	l.closed = true
	if p := clean(l.name); l.disk.locks[p] == l { // else a power failure has released it
		delete(l.disk.locks, p)
	}
	return nil
}

// info implements fs.FileInfo.
type info struct {
	name string
	size int64
	dir  bool
}

func (i info) Name() string       { return i.name }
func (i info) Size() int64        { return i.size }
func (i info) ModTime() time.Time { return time.Time{} }
func (i info) IsDir() bool        { return i.dir }
func (i info) Sys() any           { return nil }

func (i info) Mode() fs.FileMode {
	if i.dir {
		return fs.ModeDir | 0o700
	}
	return 0o600
}
