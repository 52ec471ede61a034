package simdisk

import (
	"maps"
	"os"
	"slices"
	"syscall"

	"tribune/sim/trace"
)

// truncation is a reduction of a file's length that a power failure may undo.
type truncation struct {
	sector int64  // first sector that the truncation changed
	tail   *inode // the file before the truncation, without the pages below that sector
}

// maxTruncations is the number of truncations of a file that a power failure may undo. Earlier ones count as written
// back, so that a file that is rewritten without a sync does not keep all its versions in memory.
const maxTruncations = 8

// Truncate implements host.File.
func (f *File) Truncate(size int64) error {
	return f.changeLength(func(name string) error {
		switch {
		case size < 0 || f.flag&(os.O_WRONLY|os.O_RDWR) == 0:
			return syscall.EINVAL
		case size > maxSize:
			return syscall.EFBIG
		}
		f.disk.truncate(name, f.node, size)
		return nil
	})
}

// changeLength runs change as the operation "truncate", with the disk's lock held.
func (f *File) changeLength(change func(name string) error) error {
	name := f.currentName()
	return f.disk.runObserved(Operation{Op: "truncate", Name: name}, func() error {
		if err := f.disk.beginOp("truncate", name, nil); err != nil {
			return err
		}
		if err := f.lockIfOpen("truncate"); err != nil {
			return err
		}
		defer f.disk.mu.Unlock()
		if err := change(name); err != nil {
			return pathError("truncate", f.name, err)
		}
		return nil
	})
}

func (d *Disk) truncate(name string, n *inode, size int64) {
	if size < n.size {
		d.collect(n, size, n.size-size) // a power failure may bring these bytes back
	}
	d.markModified(n)
	old, oldPages := n.size, n.allocatedPages()
	if size != old {
		n.metadata.changeLayout()
	}
	switch {
	case size < old:
		n.recordTruncation(size)
	case size > old:
		n.lengths = addSpan(n.lengths, span{size, size})
	}
	if size <= old {
		n.reserved = spansBelow(n.reserved, pagesIn(size))
	}
	n.resize(size)
	n.publishSize(old)
	d.updateUsage(n, n.allocatedPages()-oldPages)
	d.record(trace.DiskMeta, name, size, 0, "truncate")
}

// recordTruncation prepares a truncation to size. It moves the content and the undo state of the removed bytes to a
// new entry of n.truncations. What remains in n describes the file as it is if the truncation reaches stable storage.
func (n *inode) recordTruncation(size int64) {
	tail := &inode{
		pages: map[int64]*[pageSize]byte{}, size: n.size, durableSize: n.durableSize, lengths: n.lengths,
		syncs: n.syncs, undo: splitSectors(n.undo, size), lost: splitSectors(n.lost, size),
	}
	for number, page := range n.pages {
		switch {
		case number*pageSize >= size:
			tail.pages[number] = page
		case (number+1)*pageSize > size:
			tail.pages[number] = new(*page)
		}
	}
	for _, s := range n.syncing {
		pending := &pendingSync{number: s.number, old: splitSectors(s.old, size), size: s.size, lengths: s.lengths}
		tail.syncing = append(tail.syncing, pending)
		s.size, s.lengths = size, nil
	}
	n.durableSize, n.lengths = size, nil
	if len(n.truncations) == maxTruncations {
		n.truncations = slices.Delete(n.truncations, 0, 1)
	}
	n.truncations = append(n.truncations, truncation{size / sectorSize, tail})
}

// splitSectors cuts off the sectors in saved at the file offset size, and returns the affected sectors as they were.
func splitSectors(saved map[int64]sector, size int64) map[int64]sector {
	tail := map[int64]sector{}
	for index, s := range saved {
		if index >= size/sectorSize {
			tail[index] = s
		}
	}
	maps.DeleteFunc(saved, func(index int64, _ sector) bool { return index*sectorSize >= size })
	if s := saved[size/sectorSize]; s != nil {
		head := *s // copy it, because clones share saved sectors
		clear(head[size%sectorSize:])
		saved[size/sectorSize] = &head
	}
	return tail
}

// flushTruncations applies the result of a sync. A successful sync makes the truncations before its start durable.
func (n *inode) flushTruncations(number int, err error) {
	n.truncations = slices.DeleteFunc(n.truncations, func(c truncation) bool {
		return err == nil && c.tail.syncs < number
	})
	for _, c := range n.truncations {
		c.tail.endSync(number, err)
	}
}

// loseTruncations undoes a random suffix of n.truncations, with all later changes of the length. Later writes to the
// sectors below a truncation's offset may survive, since the truncation did not free them.
func (n *inode) loseTruncations(d *Disk) {
	if len(n.truncations) == 0 {
		return
	}
	for _, c := range slices.Backward(n.truncations[d.crashes.IntN(len(n.truncations)+1):]) {
		c.tail.loseSectors(d)
		n.resize(c.sector * sectorSize)
		for number := range c.tail.pages {
			for index := max(number*sectorsPerPage, c.sector); index < (number+1)*sectorsPerPage; index++ {
				n.putSector(index, c.tail.getSector(index))
			}
		}
		n.size, n.durableSize, n.lengths, n.syncing = c.tail.size, c.tail.durableSize, c.tail.lengths, c.tail.syncing
	}
}
