package simdisk

import (
	"bytes"
	"slices"
)

// Mapping is an in-memory copy of a file that a program has mapped with mmap. The disk keeps the copy and the file
// coherent. It cannot see the program's writes to the memory as they happen, so it scans for them (collects them)
// before operations such as reads and syncs.
//
// The disk calls the methods with its lock held, so they must not use the disk.
type Mapping interface {
	// Resize changes the length of the copy. New bytes are zero.
	Resize(from, to int64)
	// Update changes bytes of the copy.
	Update(b []byte, off int64)
	// Scan calls visit for each page in a range that the program may have changed. The range begins at a page boundary.
	Scan(off, size int64, visit func(page []byte, off int64))
	// NoSpace is called if the program wrote to a page for which the disk has no space. The write is lost.
	NoSpace()
}

// Map fills an empty mapping with the file's content, and keeps it current until Unmap or the end of the process.
// A file has at most one mapping.
func (f *File) Map(m Mapping) {
	d, n := f.disk, f.node
	d.mu.Lock()
	defer d.mu.Unlock()
	n.mapping = m
	d.mapped = append(d.mapped, n)
	m.Resize(0, n.size)
	for _, number := range sortedKeys(n.pages) {
		m.Update(n.pages[number][:min(pageSize, n.size-number*pageSize)], number*pageSize)
	}
}

// Unmap collects the pending writes of the file's mapping, and detaches the mapping.
func (f *File) Unmap() {
	d, n := f.disk, f.node
	d.mu.Lock()
	defer d.mu.Unlock()
	d.collect(n, 0, n.size)
	n.mapping = nil
	d.mapped = slices.DeleteFunc(d.mapped, func(x *inode) bool { return x == n })
}

// collect copies the pending mmap writes in a range of a file to the page cache. Observers do not see them.
func (d *Disk) collect(n *inode, off, size int64) {
	if n.mapping == nil || off >= n.size {
		return
	}
	from, to := off/pageSize*pageSize, min(pagesIn(off+min(size, n.size-off))*pageSize, n.size)
	n.mapping.Scan(from, to-from, func(page []byte, off int64) {
		var hole [pageSize]byte
		cached := n.pages[off/pageSize]
		if cached == nil {
			cached = &hole
		}
		if bytes.Equal(page, cached[:len(page)]) {
			return
		}
		if _, err := d.write(n, page, off); err != nil {
			n.mapping.NoSpace()
		}
	})
}

// collectAll collects the pending writes of all mappings.
func (d *Disk) collectAll() {
	for _, n := range d.mapped {
		d.collect(n, 0, n.size)
	}
}

// beforeAllocation collects pending mmap writes if the disk's capacity is limited, so that they get their space
// before another operation can use it up.
func (d *Disk) beforeAllocation() {
	if len(d.mapped) > 0 && d.effective().Capacity > 0 {
		d.collectAll()
	}
}

// CollectIfLowOnSpace collects the pending writes of all mappings if the disk may lack the space for them.
func (v View) CollectIfLowOnSpace() {
	d := v.disk
	d.mu.Lock()
	defer d.mu.Unlock()
	var holes int64
	for _, n := range d.mapped {
		holes += pagesIn(n.size) - int64(len(n.pages))
	}
	if capacity := d.effective().Capacity; capacity > 0 && holes > 0 && d.used+holes*pageSize > capacity {
		d.collectAll()
	}
}

// publish passes written bytes to the file's mapping.
func (n *inode) publish(b []byte, off int64) {
	if n.mapping != nil && len(b) > 0 {
		n.mapping.Update(b, off)
	}
}

// publishSize passes a new length to the file's mapping.
func (n *inode) publishSize(from int64) {
	if n.mapping != nil && n.size != from {
		n.mapping.Resize(from, n.size)
	}
}
