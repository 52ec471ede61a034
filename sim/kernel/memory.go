package kernel

import (
	"fmt"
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
	page         = 4096
)

// region is a range of mapped memory. The real process has a map at the same addresses.
type region struct {
	from, to uintptr // to is excluded

	// These fields describe the mapped file.
	cache  *pageCache   // nil: anonymous memory
	held   *description // keeps the file open
	offset int64        // file offset of the address from
	shared bool
}

// part returns the part of the region that lies in a range. It is empty if to <= from.
func (r region) part(from, to uintptr) region {
	if from > r.from {
		r.offset += int64(from - r.from)
		r.from = from
	}
	r.to = min(r.to, to)
	return r
}

func roundUp(size uintptr) uintptr { return (size + page - 1) &^ (page - 1) }

func (p *Process) baseAddress() uintptr { return firstAddress + uintptr(p.Number)*addressSpace }

// owns reports whether a range lies in the machine's address range.
func (p *Process) owns(at, size uintptr) bool {
	return at >= p.baseAddress() && size <= addressSpace && at-p.baseAddress() <= addressSpace-size
}

// findFree returns the lowest address with size free bytes.
func (p *Process) findFree(size uintptr) (uintptr, syscall.Errno) {
	at := p.baseAddress()
	for _, r := range p.regions {
		if r.from-at >= size {
			break
		}
		at = r.to
	}
	if size == 0 || !p.owns(at, size) { // size is 0 after an overflow
		return 0, unix.ENOMEM
	}
	return at, 0
}

// within returns the mapped parts of a range, and whether they cover it.
func (p *Process) within(at, size uintptr) (parts []region, all bool) {
	var mapped uintptr
	for _, r := range p.regions {
		if r = r.part(at, at+size); r.from < r.to {
			parts = append(parts, r)
			mapped += r.to - r.from
		}
	}
	return parts, mapped == size
}

// replace removes a range from p.regions, splitting regions that it overlaps in part, and inserts added.
func (p *Process) replace(at, size uintptr, added ...region) {
	var removed []region
	p.regions = slices.DeleteFunc(p.regions, func(r region) bool {
		if r.to <= at || r.from >= at+size {
			return false
		}
		added = append(added, r.part(0, at), r.part(at+size, r.to))
		removed = append(removed, r)
		return true
	})
	for _, r := range added {
		if r.from >= r.to {
			continue
		}
		if r.cache != nil {
			r.cache.refs++
			r.held.refs++
		}
		i, _ := slices.BinarySearchFunc(p.regions, r.from, func(r region, at uintptr) int { return int(r.from - at) })
		p.regions = slices.Insert(p.regions, i, r)
	}
	for _, r := range removed {
		if r.cache != nil {
			r.cache.release()
			_ = p.release(r.held) // closing a file on the disk has no errors to report
		}
	}
}

func mmap(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	at, size, protection, flags := c.Args[0], roundUp(c.Args[1]), c.Args[2], c.Args[3]
	r := region{offset: int64(c.Args[5]), shared: flags&unix.MAP_SHARED != 0}
	if r.offset%page != 0 {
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
	case c.Args[1] == 0, flags&(unix.MAP_SHARED|unix.MAP_PRIVATE) == 0, flags&unix.MAP_FIXED != 0 && at%page != 0:
		return 0, unix.EINVAL
	case flags&unix.MAP_HUGETLB != 0:
		return 0, unix.ENOMEM // as if no huge pages were reserved
	case flags&unix.MAP_SYNC != 0:
		return 0, unix.EOPNOTSUPP
	case flags&unix.MAP_FIXED == 0:
		at, err = p.findFree(size)
	case !p.owns(at, size):
		return 0, p.refuseFeature(c, "memory at addresses chosen by the program")
	}
	if err != 0 {
		return 0, err
	}
	r.from, r.to = at, at+size
	fd, how := -1, unix.MAP_PRIVATE|unix.MAP_ANONYMOUS
	if d != nil {
		if err := p.attach(&r, d.description, protection); err != 0 {
			return 0, err
		}
		fd, how = r.cache.fd, unix.MAP_PRIVATE
	}
	if r.shared {
		how ^= unix.MAP_PRIVATE | unix.MAP_SHARED
	}
	_, _, err = syscall.Syscall6(unix.SYS_MMAP, at, size, protection, uintptr(how|unix.MAP_FIXED|unix.MAP_NORESERVE),
		uintptr(fd), uintptr(r.offset))
	if err != 0 {
		if r.cache != nil && r.cache.refs == 0 {
			r.cache.release()
		}
		return 0, err
	}
	p.replace(at, size, r)
	return at, 0
}

// attach makes a new region a map of a file.
func (p *Process) attach(r *region, d *description, protection uintptr) syscall.Errno {
	f, ok := d.object.(*regular)
	writable := r.shared && protection&unix.PROT_WRITE != 0
	switch {
	case !d.allows(false), writable && !d.allows(true):
		return unix.EACCES
	case !ok:
		return unix.ENODEV
	}
	r.cache, r.held = p.cacheOf(f), d
	r.cache.writable = r.cache.writable || writable
	return 0
}

func munmap(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	at, size := c.Args[0], roundUp(c.Args[1])
	if at%page != 0 || size == 0 || !p.owns(at, size) {
		return 0, unix.EINVAL
	}
	p.unmap(at, size)
	return 0, 0
}

func (p *Process) unmap(at, size uintptr) {
	if _, _, err := syscall.Syscall(unix.SYS_MUNMAP, at, size, 0); err != 0 {
		must(err)
	}
	p.replace(at, size)
}

func mremap(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	at, old, size := c.Args[0], roundUp(c.Args[1]), roundUp(c.Args[2])
	if at%page != 0 || size == 0 {
		return 0, unix.EINVAL
	}
	if old == 0 {
		return 0, p.refuseFeature(c, "mremap with an old size of 0")
	}
	parts, all := p.within(at, old)
	switch {
	case len(parts) == 0 || parts[0].from != at || !p.owns(at, old):
		return 0, unix.EFAULT
	case size == old:
		return at, 0
	case size < old:
		p.unmap(at+size, old-size)
		return at, 0
	case !all || len(parts) > 1:
		return 0, unix.EFAULT
	}
	to, how := at, 0
	if next, _ := p.within(at+old, size-old); len(next) > 0 || !p.owns(at, size) {
		var err syscall.Errno
		if to, err = p.findFree(size); err != 0 || c.Args[3]&mremapMayMove == 0 {
			return 0, unix.ENOMEM
		}
		how = mremapMayMove | mremapFixed
	}
	if _, _, err := syscall.Syscall6(unix.SYS_MREMAP, at, old, size, uintptr(how), to, 0); err != 0 {
		return 0, err
	}
	r := parts[0]
	r.from, r.to = to, to+size
	p.replace(at, old, r)
	return to, 0
}

func mprotect(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	parts, _ := p.within(c.Args[0], roundUp(c.Args[1]))
	for _, r := range parts {
		if r.cache == nil || !r.shared || c.Args[2]&unix.PROT_WRITE == 0 {
			continue
		}
		if !r.held.allows(true) {
			return 0, unix.EACCES
		}
		r.cache.writable = true
	}
	return passThrough(p, c)
}

// msync makes the range durable with MS_SYNC. Otherwise it has nothing to do, since maps are coherent with the page
// cache.
func msync(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	at, size, flags := c.Args[0], roundUp(c.Args[1]), c.Args[2]
	if at%page != 0 || flags&unix.MS_SYNC != 0 && flags&unix.MS_ASYNC != 0 {
		return 0, unix.EINVAL
	}
	parts, all := p.within(at, size)
	for _, r := range parts {
		if flags&unix.MS_SYNC == 0 || r.cache == nil || !r.shared || !r.held.allows(true) {
			continue
		}
		if err := r.held.object.(*regular).file.SyncRange(r.offset, int64(r.to-r.from)); err != nil {
			return 0, errno(err)
		}
	}
	if !all {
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
		unix.MADV_KEEPONFORK, unix.MADV_POPULATE_READ, unix.MADV_POPULATE_WRITE:
		return passThrough(p, c.Set(2, unix.MADV_NORMAL)) // ignore the advice, but let the real kernel validate the range
	case unix.MADV_REMOVE:
		return 0, p.refuseFeature(c, "the advice MADV_REMOVE")
	}
	return 0, p.refuseFeature(c, fmt.Sprintf("the advice %d", c.Args[2]))
}

// unmapAll frees all memory at the end of the process. Pending mmap writes reach the page cache.
func (p *Process) unmapAll() {
	if len(p.regions) > 0 {
		p.unmap(p.baseAddress(), addressSpace)
	}
}
