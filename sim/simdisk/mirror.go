package simdisk

import (
	"cmp"
	"io/fs"
	"path"
	"slices"
	"strings"
	"syscall"
)

// This file reads the real machine with package syscall. Package os would start the runtime's poller, and its variables
// belong to the simulated process.

// Mirror makes a directory of the real machine, other than the root, appear on the disk under its absolute name.
// Files are copied when a program first opens them, and changes never reach the real ones. The copies are
// durable, and their owner may read and write them. Call Mirror and Provide before the disk is used.
func (v View) Mirror(dir string) { v.MirrorAt(dir, dir) }

// MirrorAt is like Mirror, but the real directory source appears as dir, even within another mirror.
func (v View) MirrorAt(dir, source string) {
	v.Provide(dir)
	d := v.disk
	d.mu.Lock()
	defer d.mu.Unlock()
	n := d.root
	for _, name := range splitPath(dir) {
		n = n.live[name]
	}
	if n != d.root {
		n.source = source
	}
	d.symlinks++ // it may contain some
}

// loadEntries adds the entries of its source to a mirrored directory, once. It leaves out what it cannot read, and
// special files.
func (t *tree) loadEntries(dir *inode) {
	source := dir.source
	if source == "" {
		return
	}
	dir.source = ""
	for _, name := range realNames(source) {
		n := realInode(path.Join(source, name))
		switch old := dir.live[name]; {
		case n == nil:
		case old == nil:
			t.assignInode(n)
			n.links = 1
			dir.live[name], dir.durableEntries[name] = n, n
		case old.isDir && n.isDir: // provided, or on the way to another mirror
			old.source = cmp.Or(old.source, n.source)
		}
	}
}

// maxGeneratedSize limits the copy of a file in /proc or /sys. Such a file does not report its size, and may be endless.
const maxGeneratedSize = 4 << 20

// loadContent copies the content of its source to a mirrored file.
func (d *Disk) loadContent(n *inode) error {
	fd, err := syscall.Open(n.source, syscall.O_RDONLY|syscall.O_NONBLOCK|syscall.O_CLOEXEC, 0)
	if err != nil {
		return err
	}
	defer func() { _ = syscall.Close(fd) }() // the file was only read
	size, limit := int64(0), n.size
	if strings.HasPrefix(n.source, "/proc/") || strings.HasPrefix(n.source, "/sys/") {
		limit = maxGeneratedSize
	}
	pages := map[int64]*[pageSize]byte{}
	for size < limit {
		page, start := pages[size/pageSize], size%pageSize
		if page == nil {
			page = new([pageSize]byte)
		}
		count, err := syscall.Read(fd, page[start:min(pageSize, start+limit-size)])
		if err != nil {
			return err
		}
		if count == 0 {
			break
		}
		pages[size/pageSize] = page
		size += int64(count)
	}
	n.source, n.pages, n.size, n.durableSize = "", pages, size, size
	d.updateUsage(n, n.allocatedPages())
	return nil
}

// realNames returns the sorted names in a real directory.
func realNames(dir string) (names []string) {
	fd, err := syscall.Open(dir, syscall.O_RDONLY|syscall.O_DIRECTORY|syscall.O_CLOEXEC, 0)
	if err != nil {
		return nil
	}
	defer func() { _ = syscall.Close(fd) }() // the directory was only read
	for b := make([]byte, 2*pageSize); ; {
		n, err := syscall.ReadDirent(fd, b)
		if n <= 0 || err != nil {
			slices.Sort(names)
			return names
		}
		_, _, names = syscall.ParseDirent(b[:n], -1, names)
	}
}

// realInode returns an inode for a real file, directory or symbolic link, and nil for anything else.
func realInode(name string) *inode {
	var st syscall.Stat_t
	if syscall.Lstat(name, &st) != nil {
		return nil
	}
	var n *inode
	switch st.Mode & syscall.S_IFMT {
	case syscall.S_IFDIR:
		n = newDir()
		n.mode = 0o700
	case syscall.S_IFREG:
		n = newFile()
		n.mode, n.size, n.durableSize = 0o600, st.Size, st.Size
	case syscall.S_IFLNK:
		b := make([]byte, syscall.PathMax)
		size, err := syscall.Readlink(name, b)
		if err != nil {
			return nil
		}
		return &inode{attributes: attributes{kind: fs.ModeSymlink}, target: string(b[:size]), size: int64(size)}
	default:
		return nil
	}
	n.source, n.mode, n.hasMode = name, n.mode|fs.FileMode(st.Mode).Perm(), true
	return n
}
