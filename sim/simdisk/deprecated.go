package simdisk

import (
	"io/fs"
	"time"
)

// Deprecated: Use [View.CollectIfLowOnSpace].
func (v View) CollectIfShort() { v.CollectIfLowOnSpace() }

// Store writes to a file as if through mmap: into the page cache, at once, and not beyond the file's
// end. Observers do not see it.
//
// Deprecated: Use File.Map, which reports a lack of space.
func Store(f fs.File, b []byte, off int64) {
	x, ok := f.(*File)
	if !ok {
		return
	}
	x.disk.mu.Lock()
	defer x.disk.mu.Unlock()
	if off < x.node.size {
		_, _ = x.disk.write(x.node, b[:min(int64(len(b)), x.node.size-off)], off) // on a full disk the data is lost
	}
}

// Load calls visit for each written page in a range of a file, with offsets relative to the range.
// It takes no time, and observers do not see it.
//
// Deprecated: Use File.Map.
func Load(f fs.File, from, size int64, visit func(off int64, content []byte)) {
	x, ok := f.(*File)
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

// SetModified sets the modification time of a file or directory, if it exists.
//
// Deprecated: Use [File.SetTimes].
func (v View) SetModified(name string, t time.Time) {
	if f, err := v.Open(name); err == nil {
		f.SetTimes(time.Time{}, t)
	}
}
