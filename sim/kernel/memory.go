package kernel

import (
	"bytes"
	"slices"
	"syscall"

	"golang.org/x/sys/unix"

	"tribune/sim/detrt"
)

// Mapped memory has the same addresses in every run, far from addresses that the real machine
// chooses.
const (
	firstAddress = uintptr(1) << 44
	addressSpace = uintptr(1) << 35 // per machine
	pageSize     = 4096
)

// region is a range of mapped memory. The real process has a mapping at the same addresses.
type region struct {
	from, to uintptr // to is excluded

	// These fields describe the mapped file.
	cache  *pageCache   // nil: anonymous memory
	file   *description // keeps the file open
	offset int64        // file offset of the address from

	shared bool // MAP_SHARED
}

// intersect returns the part of the region that lies in a range. If there is none, the result has
// to <= from.
func (r region) intersect(from, to uintptr) region {
	if from > r.from {
		r.offset += int64(from - r.from)
		r.from = from
	}
	r.to = min(r.to, to)
	return r
}

func roundUp(size uintptr) uintptr { return (size + pageSize - 1) &^ (pageSize - 1) }

func (p *Process) baseAddress() uintptr { return firstAddress + uintptr(p.Number)*addressSpace }

// inAddressSpace reports whether a range lies in the machine's address space.
func (p *Process) inAddressSpace(addr, size uintptr) bool {
	return addr >= p.baseAddress() && size <= addressSpace && addr-p.baseAddress() <= addressSpace-size
}

// findFree returns the lowest address with size free bytes.
func (p *Process) findFree(size uintptr) (uintptr, syscall.Errno) {
	addr := p.baseAddress()
	for _, r := range p.regions {
		if r.from-addr >= size {
			break
		}
		addr = r.to
	}
	if size == 0 || !p.inAddressSpace(addr, size) { // size is 0 after an overflow
		return 0, unix.ENOMEM
	}
	return addr, 0
}

// regionsIn returns the mapped parts of a range, and whether they cover it.
func (p *Process) regionsIn(addr, size uintptr) (parts []region, covered bool) {
	var mapped uintptr
	for _, r := range p.regions {
		if r = r.intersect(addr, addr+size); r.from < r.to {
			parts = append(parts, r)
			mapped += r.to - r.from
		}
	}
	return parts, mapped == size
}

// replaceRegions removes a range from p.regions, splitting regions that it overlaps in part, and inserts added.
func (p *Process) replaceRegions(addr, size uintptr, added ...region) {
	var removed []region
	p.regions = slices.DeleteFunc(p.regions, func(r region) bool {
		if r.to <= addr || r.from >= addr+size {
			return false
		}
		added = append(added, r.intersect(0, addr), r.intersect(addr+size, r.to))
		removed = append(removed, r)
		return true
	})
	for _, r := range added {
		if r.from >= r.to {
			continue
		}
		if r.cache != nil {
			r.cache.refs++
			r.file.refs++
		}
		i, _ := slices.BinarySearchFunc(p.regions, r.from, func(r region, addr uintptr) int {
			return int(r.from - addr)
		})
		p.regions = slices.Insert(p.regions, i, r)
	}
	for _, r := range removed {
		if r.cache != nil {
			r.cache.release()
			_ = p.release(r.file) // closing a file on the disk has no errors to report
		}
	}
}

func mmap(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	addr, size, protection, flags := c.Args[0], roundUp(c.Args[1]), c.Args[2], c.Args[3]
	r := region{offset: int64(c.Args[5]), shared: flags&unix.MAP_SHARED != 0}
	if r.offset%pageSize != 0 {
		return 0, unix.EINVAL
	}
	var err syscall.Errno
	var d *descriptor
	if flags&unix.MAP_ANONYMOUS == 0 {
		if d, err = p.find(c, 4); err != 0 {
			return 0, err
		}
	}
	switch {
	case c.Args[1] == 0, flags&(unix.MAP_SHARED|unix.MAP_PRIVATE) == 0, flags&unix.MAP_FIXED != 0 && addr%pageSize != 0:
		return 0, unix.EINVAL
	case flags&unix.MAP_HUGETLB != 0:
		return 0, unix.ENOMEM // as if no huge pages were reserved
	case flags&unix.MAP_SYNC != 0:
		return 0, unix.EOPNOTSUPP
	case flags&unix.MAP_FIXED == 0:
		addr, err = p.findFree(size)
	case !p.inAddressSpace(addr, size):
		return 0, p.unsupportedFeature(c, "MAP_FIXED mappings outside its address range")
	}
	if err != 0 {
		return 0, err
	}
	r.from, r.to = addr, addr+size
	fd, realFlags := -1, unix.MAP_PRIVATE|unix.MAP_ANONYMOUS
	if d != nil {
		if err := p.mapFile(&r, d.description, protection); err != 0 {
			return 0, err
		}
		fd, realFlags = r.cache.fd, unix.MAP_PRIVATE
	}
	if r.shared {
		realFlags ^= unix.MAP_PRIVATE | unix.MAP_SHARED
	}
	_, _, err = syscall.Syscall6(unix.SYS_MMAP, addr, size, protection,
		uintptr(realFlags|unix.MAP_FIXED|unix.MAP_NORESERVE), uintptr(fd), uintptr(r.offset))
	if err != 0 {
		if r.cache != nil && r.cache.refs == 0 {
			r.cache.release()
		}
		return 0, err
	}
	p.replaceRegions(addr, size, r)
	return addr, 0
}

// mapFile makes a new region a mapping of a file.
func (p *Process) mapFile(r *region, d *description, protection uintptr) syscall.Errno {
	f, ok := d.object.(*regularFile)
	writable := r.shared && protection&unix.PROT_WRITE != 0
	switch {
	case !d.allows(false), writable && !d.allows(true):
		return unix.EACCES
	case !ok:
		return unix.ENODEV
	}
	r.cache, r.file = p.cacheOf(f), d
	r.cache.writable = r.cache.writable || writable
	return 0
}

func munmap(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	addr, size := c.Args[0], roundUp(c.Args[1])
	if addr%pageSize != 0 || size == 0 || !p.inAddressSpace(addr, size) {
		return 0, unix.EINVAL
	}
	p.unmap(addr, size)
	return 0, 0
}

func (p *Process) unmap(addr, size uintptr) {
	if _, _, err := syscall.Syscall(unix.SYS_MUNMAP, addr, size, 0); err != 0 {
		must(err)
	}
	p.replaceRegions(addr, size)
}

func mremap(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	addr, oldSize, size := c.Args[0], roundUp(c.Args[1]), roundUp(c.Args[2])
	if addr%pageSize != 0 || size == 0 {
		return 0, unix.EINVAL
	}
	if c.Args[3]&mremapDontUnmap != 0 {
		return 0, p.report(remapWithoutUnmap)
	}
	if oldSize == 0 {
		return 0, p.unsupportedFeature(c, "mremap with an old size of 0")
	}
	parts, covered := p.regionsIn(addr, oldSize)
	switch {
	case len(parts) == 0 || parts[0].from != addr || !p.inAddressSpace(addr, oldSize):
		return 0, unix.EFAULT
	case size == oldSize:
		return addr, 0
	case size < oldSize:
		p.unmap(addr+size, oldSize-size)
		return addr, 0
	case !covered || len(parts) > 1:
		return 0, unix.EFAULT
	}
	newAddr, realFlags := addr, 0
	if next, _ := p.regionsIn(addr+oldSize, size-oldSize); len(next) > 0 || !p.inAddressSpace(addr, size) {
		var err syscall.Errno
		if newAddr, err = p.findFree(size); err != 0 || c.Args[3]&mremapMayMove == 0 {
			return 0, unix.ENOMEM
		}
		realFlags = mremapMayMove | mremapFixed
	}
	if _, _, err := syscall.Syscall6(unix.SYS_MREMAP, addr, oldSize, size, uintptr(realFlags), newAddr, 0); err != 0 {
		return 0, err
	}
	r := parts[0]
	r.from, r.to = newAddr, newAddr+size
	p.replaceRegions(addr, oldSize, r)
	return newAddr, 0
}

func mprotect(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	parts, _ := p.regionsIn(c.Args[0], roundUp(c.Args[1]))
	for _, r := range parts {
		if r.cache == nil || !r.shared || c.Args[2]&unix.PROT_WRITE == 0 {
			continue
		}
		if !r.file.allows(true) {
			return 0, unix.EACCES
		}
		r.cache.writable = true
	}
	return passThrough(p, c)
}

// msync with MS_SYNC makes writes to the shared file mappings in the range durable. Without that flag it has nothing
// to do, since those mappings are coherent with the page cache.
func msync(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	addr, size, flags := c.Args[0], roundUp(c.Args[1]), c.Args[2]
	if addr%pageSize != 0 || flags&unix.MS_SYNC != 0 && flags&unix.MS_ASYNC != 0 {
		return 0, unix.EINVAL
	}
	parts, covered := p.regionsIn(addr, size)
	for _, r := range parts {
		if flags&unix.MS_SYNC == 0 || r.cache == nil || !r.shared || !r.file.allows(true) {
			continue
		}
		if err := r.file.object.(*regularFile).file.SyncData(r.offset, int64(r.to-r.from)); err != nil {
			return 0, p.syncErrors.record(err)
		}
	}
	if !covered {
		return 0, unix.ENOMEM
	}
	return 0, 0
}

func madvise(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	switch c.Args[2] {
	case unix.MADV_DONTNEED:
		return passThrough(p, c)
	case unix.MADV_NORMAL, unix.MADV_RANDOM, unix.MADV_SEQUENTIAL, unix.MADV_WILLNEED, unix.MADV_FREE, unix.MADV_COLD,
		unix.MADV_PAGEOUT, unix.MADV_HUGEPAGE, unix.MADV_NOHUGEPAGE, unix.MADV_MERGEABLE, unix.MADV_UNMERGEABLE,
		unix.MADV_DONTDUMP, unix.MADV_DODUMP, unix.MADV_DONTFORK, unix.MADV_DOFORK, unix.MADV_WIPEONFORK,
		unix.MADV_KEEPONFORK, unix.MADV_POPULATE_READ, unix.MADV_POPULATE_WRITE, madvCollapse:
		// Ignore the advice, but let the real kernel validate the range.
		return passThrough(p, c.Set(2, unix.MADV_NORMAL))
	case unix.MADV_REMOVE:
		return 0, p.report(holesInMappings) // like FALLOC_FL_PUNCH_HOLE
	}
	return 0, unix.EINVAL
}

// mincore reports that all pages are in memory. The answer of the real machine would differ between runs.
func mincore(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	validation := c.Set(2, unix.MADV_NORMAL)
	validation.Number = unix.SYS_MADVISE
	if _, err := passThrough(p, validation); err != 0 {
		return 0, err
	}
	c.Write(2, bytes.Repeat([]byte{1}, int(roundUp(c.Args[1])/pageSize)))
	return 0, 0
}

// unmapAll frees all mapped memory at the end of the process. Pending mmap writes reach the page cache.
func (p *Process) unmapAll() {
	if len(p.regions) > 0 {
		p.unmap(p.baseAddress(), addressSpace)
	}
}
