package simdisk

import (
	"bytes"
	"os"
	"slices"

	"tribune/sim/trace"
)

// A pendingWrite is a write whose duration has not passed. Linux copies a write page by page, and looks for a fatal signal
// before each. So the end of the process may leave a part of it.
type pendingWrite struct {
	file   *File
	data   []byte
	offset func() int64 // as for File.write
}

// boundaries returns the number of page boundaries within the write. The caller holds the disk's lock.
func (w *pendingWrite) boundaries() int64 {
	off, size := w.offset(), int64(len(w.data))
	if size == 0 || off > maxSize-size {
		return 0
	}
	return (off+size-1)/pageSize - off/pageSize
}

// addPendingWrite notes a write for tearWrites, if it can be torn. The caller holds the disk's lock.
func (d *Disk) addPendingWrite(w pendingWrite) (remove func()) {
	f := w.file
	if f.closed || f.epoch != d.epoch || f.flag&(os.O_WRONLY|os.O_RDWR) == 0 || w.boundaries() == 0 {
		return func() {}
	}
	// The buffer may lie in a memory mapping or in a package-level variable, which end with the process.
	added := &pendingWrite{f, bytes.Clone(w.data), w.offset}
	d.writing = append(d.writing, added)
	return func() { d.writing = slices.DeleteFunc(d.writing, func(x *pendingWrite) bool { return x == added }) }
}

// tearWrites performs the pending writes up to a random page boundary, or not at all. The caller holds the disk's lock.
func (d *Disk) tearWrites() {
	begun := map[*inode]bool{} // Linux performs the writes to a file one after another, so only the first has begun
	for _, w := range d.writing {
		f, off := w.file, w.offset()
		if begun[f.node] {
			continue
		}
		begun[f.node] = true
		if pages := d.crashes.Int64N(w.boundaries() + 1); pages > 0 {
			n, _ := d.write(f.node, w.data[:pages*pageSize-off%pageSize], off) // a full disk only makes it shorter
			d.record(trace.DiskWrite, f.path, int64(n), 0, "torn by the end of the process, after")
		}
	}
	d.writing = nil
}
