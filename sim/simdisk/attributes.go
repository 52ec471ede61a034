package simdisk

import (
	"io/fs"
	"time"

	"tribune/sim/detrt"
)

// Attributes are a file's attributes besides its size, as returned by Sys of its fs.FileInfo. They
// survive a power failure.
type Attributes struct {
	Inode    uint64      // identifies the file under all its names
	Kind     fs.FileMode // fs.ModeSymlink, fs.ModeSocket, or 0 for files and directories
	Links    int         // number of names
	Mode     fs.FileMode // permissions; 0: never set
	Modified time.Time   // in true time
}

type attributes struct {
	inode    uint64
	kind     fs.FileMode
	links    int
	mode     fs.FileMode
	modified int64 // ns since 1970
}

func (a attributes) exported() Attributes {
	return Attributes{a.inode, a.kind, a.links, a.mode, time.Unix(0, a.modified)}
}

// number sets the inode number when the inode gets its first name.
func (t *tree) number(n *inode) {
	if n.inode == 0 {
		t.inodes++
		n.inode = t.inodes
		n.modified = detrt.Nanos()
	}
}

// View reads and changes a disk's metadata as a kernel does, without an operation. It takes no time
// and cannot fail.
type View struct{ disk *Disk }

// ViewOf returns the view of a disk.
func ViewOf(d *Disk) View { return View{d} }

// Peek returns the attributes of a file or directory as programs see it, or nil if there is none.
func (v View) Peek(name string) fs.FileInfo {
	d := v.disk
	d.mu.Lock()
	defer d.mu.Unlock()
	_, n, err := d.walk(name)
	if err != nil || n == nil {
		return nil
	}
	return n.info(last(name))
}

// SetMode sets the permissions of a file or directory, if it exists. The disk does not enforce
// them.
func (v View) SetMode(name string, mode fs.FileMode) {
	d := v.disk
	d.mu.Lock()
	defer d.mu.Unlock()
	if _, n, err := d.walk(name); err == nil && n != nil {
		n.mode = mode.Perm()
	}
}

// SetModified sets the modification time of a file or directory, if it exists.
func (v View) SetModified(name string, t time.Time) {
	d := v.disk
	d.mu.Lock()
	defer d.mu.Unlock()
	if _, n, err := d.walk(name); err == nil && n != nil {
		n.modified = t.UnixNano()
	}
}

// Provide creates a directory that exists from the beginning, like the directories of an installed
// system.
func (v View) Provide(dir string) {
	d := v.disk
	d.mu.Lock()
	defer d.mu.Unlock()
	at := d.root
	for _, p := range parts(dir) {
		if at.live[p] == nil {
			next := newDir()
			d.number(next)
			next.links = 1
			at.live[p] = next
			at.durableEntries[p] = next
		}
		at = at.live[p]
	}
}

// Space returns the capacity in bytes, 0 if unlimited, and the used space.
func (v View) Space() (capacity, used int64) {
	d := v.disk
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.now().Capacity, d.used
}

// Store writes to a file like a memory map: into the page cache, at once, and not beyond the file's
// end. Observers do not see it.
func Store(f fs.File, b []byte, at int64) {
	x, ok := f.(*file)
	if !ok {
		return
	}
	x.disk.mu.Lock()
	defer x.disk.mu.Unlock()
	if at < x.node.size {
		// Data without space is lost, as with a real memory map.
		_, _ = x.disk.write(x.node, b[:min(int64(len(b)), x.node.size-at)], at)
	}
}

// Load calls visit for each written page in a range of a file, with offsets relative to the range.
// It takes no time, and observers do not see it.
func Load(f fs.File, from, size int64, visit func(at int64, content []byte)) {
	x, ok := f.(*file)
	if !ok {
		return
	}
	x.disk.mu.Lock()
	defer x.disk.mu.Unlock()
	for _, number := range sortedKeys(x.node.pages) {
		begin := max(number*pageSize, from)
		end := min((number+1)*pageSize, from+size, x.node.size)
		if begin < end {
			visit(begin-from, x.node.pages[number][begin-number*pageSize:end-number*pageSize])
		}
	}
}
