package kernel

import (
	"io"
	"math"
	"slices"
	"syscall"

	"golang.org/x/sys/unix"

	"tribune/sim/detrt"
)

// lock is an advisory lock on a range of a file. Locks of flock and F_OFD_SETLK belong to an open file
// description, so two descriptions in one process can conflict.
type lock struct {
	file      lockedFile
	owner     *description // nil: the process, for F_SETLK
	from, to  int64        // both included
	exclusive bool
}

// lockedFile identifies a locked file and the kind of lock. Only locks with equal lockedFile values can conflict, so
// flock locks and fcntl locks are independent.
type lockedFile struct {
	inode uint64 // set for a file or directory on the disk
	other object // set for any other object
	flock bool
}

// wholeFileLock returns a lock on all of a file.
func wholeFileLock(d *description, owner *description, flock bool) lock {
	l := lock{file: lockedFile{flock: flock}, owner: owner, to: math.MaxInt64}
	switch o := d.object.(type) {
	case *regularFile:
		l.file.inode = o.inode
	case *directory:
		l.file.inode = o.stat().inode
	default:
		l.file.other = o
	}
	return l
}

func (l lock) overlaps(other lock) bool {
	return l.file == other.file && l.from <= other.to && other.from <= l.to
}

func (l lock) conflicts(other lock) bool {
	return l.overlaps(other) && l.owner != other.owner && (l.exclusive || other.exclusive)
}

func flock(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	op := uint32(c.Args[1]) &^ unix.LOCK_NB
	if op != unix.LOCK_SH && op != unix.LOCK_EX && op != unix.LOCK_UN {
		return 0, unix.EINVAL
	}
	d, err := p.find(c, 0)
	if err != 0 {
		return 0, err
	}
	l := wholeFileLock(d.description, d.description, true)
	l.exclusive = op == unix.LOCK_EX
	p.unlock(l) // as on Linux, converting a lock releases the old one first
	if op == unix.LOCK_UN {
		return 0, 0
	}
	return 0, p.lock(l, c.Args[1]&unix.LOCK_NB == 0)
}

// rangeLock handles fcntl for the locks of the process and of open file descriptions.
func rangeLock(p *Process, c detrt.Call, d *descriptor) syscall.Errno {
	command, request := c.Args[1], *(*unix.Flock_t)(c.Pointer(2))
	l := wholeFileLock(d.description, nil, false)
	l.exclusive = request.Type == unix.F_WRLCK
	if command == unix.F_OFD_GETLK || command == unix.F_OFD_SETLK || command == unix.F_OFD_SETLKW {
		l.owner = d.description
	}
	isQuery := command == unix.F_GETLK || command == unix.F_OFD_GETLK
	switch err := l.setRange(request, d.object); {
	case err != 0:
		return err
	case request.Type != unix.F_RDLCK && request.Type != unix.F_WRLCK && (request.Type != unix.F_UNLCK || isQuery):
		return unix.EINVAL
	case !isQuery && request.Type != unix.F_UNLCK && !d.allows(l.exclusive):
		return unix.EBADF
	case l.owner != nil && request.Pid != 0:
		return unix.EINVAL
	case isQuery:
		request.Type = unix.F_UNLCK
		if i := slices.IndexFunc(p.locks, l.conflicts); i >= 0 {
			request = p.locks[i].toFlockStruct()
		}
		put(c, 2, request)
		return 0
	case request.Type == unix.F_UNLCK:
		p.unlock(l)
		return 0
	}
	return p.lock(l, command == unix.F_SETLKW || command == unix.F_OFD_SETLKW)
}

// setRange sets the range from a struct flock.
func (l *lock) setRange(request unix.Flock_t, o object) syscall.Errno {
	var base int64
	switch request.Whence {
	case io.SeekStart:
	case io.SeekCurrent:
		if s, ok := o.(seeker); ok {
			base, _ = s.seek(0, io.SeekCurrent) // fails only if the file is closed or the process has ended
		}
	case io.SeekEnd:
		base = o.stat().size
	default:
		return unix.EINVAL
	}
	if request.Start > math.MaxInt64-base {
		return unix.EOVERFLOW
	}
	switch l.from = base + request.Start; {
	case l.from < 0 || l.from+min(request.Len, 0) < 0:
		return unix.EINVAL
	case request.Len > 0 && request.Len-1 > math.MaxInt64-l.from:
		return unix.EOVERFLOW
	case request.Len > 0:
		l.to = l.from + request.Len - 1
	case request.Len < 0:
		l.from, l.to = l.from+request.Len, l.from-1
	}
	return 0
}

// toFlockStruct returns the lock as a struct flock.
func (l lock) toFlockStruct() unix.Flock_t {
	f := unix.Flock_t{Type: unix.F_RDLCK, Start: l.from, Pid: -1}
	if l.exclusive {
		f.Type = unix.F_WRLCK
	}
	if l.to != math.MaxInt64 {
		f.Len = l.to - l.from + 1
	}
	if l.owner == nil {
		f.Pid = pid
	}
	return f
}

// lock takes a lock. It replaces the owner's locks in its range, and merges with adjacent ones of its type.
func (p *Process) lock(l lock, wait bool) syscall.Errno {
	for slices.ContainsFunc(p.locks, l.conflicts) {
		if !wait {
			return unix.EWOULDBLOCK
		}
		<-p.lockReleased.Wait()
	}
	p.unlock(l)
	p.locks = slices.DeleteFunc(p.locks, func(x lock) bool {
		merges := x.file == l.file && x.owner == l.owner && x.exclusive == l.exclusive &&
			(x.to == l.from-1 || l.to == x.from-1)
		if merges {
			l.from, l.to = min(l.from, x.from), max(l.to, x.to)
		}
		return merges
	})
	p.locks = append(p.locks, l)
	return 0
}

// unlock releases the locks that the owner of l holds in the range of l.
func (p *Process) unlock(l lock) {
	var rest []lock
	for _, x := range p.locks {
		if x.owner != l.owner || !x.overlaps(l) {
			rest = append(rest, x)
			continue
		}
		if x.from < l.from {
			rest = append(rest, lock{x.file, x.owner, x.from, l.from - 1, x.exclusive})
		}
		if x.to > l.to {
			rest = append(rest, lock{x.file, x.owner, l.to + 1, x.to, x.exclusive})
		}
		p.lockReleased.Broadcast()
	}
	p.locks = rest
}
