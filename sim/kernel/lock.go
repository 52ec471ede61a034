package kernel

import (
	"syscall"

	"golang.org/x/sys/unix"

	"tribune/sim/detrt"
)

// lock is a lock on a whole file. It belongs to open file descriptions, so a process can lock
// itself out.
type lock struct {
	by        map[*description]bool
	exclusive bool
}

// lockKey identifies a lock. Locks of flock and of fcntl are independent.
type lockKey struct {
	inode uint64
	fcntl bool
}

func flock(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	r, d, err := p.regularFile(c)
	if err != 0 {
		return 0, err
	}
	key := lockKey{inode: r.inode}
	p.unlock(key, d.description)
	if c.Args[1]&unix.LOCK_UN != 0 {
		return 0, 0
	}
	return 0, p.lock(key, d.description, c.Args[1]&unix.LOCK_EX != 0, c.Args[1]&unix.LOCK_NB == 0)
}

// descriptionLock answers fcntl for locks of open file descriptions. It supports only locks on
// whole files.
func descriptionLock(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	how := (*unix.Flock_t)(c.Pointer(2))
	if how.Start != 0 || how.Len != 0 {
		return p.refuse(c)
	}
	r, d, err := p.regularFile(c)
	if c.Args[1] == unix.F_OFD_GETLK {
		if err == 0 && p.mayLock(lockKey{r.inode, true}, d.description, how.Type == unix.F_WRLCK) || err == unix.EINVAL {
			how.Type = unix.F_UNLCK
			err = 0
		}
		return 0, err
	}
	if err != 0 {
		return 0, err
	}
	key := lockKey{r.inode, true}
	if how.Type == unix.F_UNLCK {
		p.unlock(key, d.description)
		return 0, 0
	}
	return 0, p.lock(key, d.description, how.Type == unix.F_WRLCK, c.Args[1] == unix.F_OFD_SETLKW)
}

// lock takes a lock, or changes it if the description already holds it.
func (p *Process) lock(key lockKey, by *description, exclusive, wait bool) syscall.Errno {
	for !p.mayLock(key, by, exclusive) {
		if !wait {
			return unix.EWOULDBLOCK
		}
		<-p.unlocked.Wait()
	}
	l := p.locks[key]
	if l == nil {
		l = &lock{by: map[*description]bool{}}
		p.locks[key] = l
	}
	l.by[by] = true
	l.exclusive = exclusive
	return 0
}

// mayLock reports whether no other description holds a conflicting lock.
func (p *Process) mayLock(key lockKey, by *description, exclusive bool) bool {
	l := p.locks[key]
	return l == nil || len(l.by) == 1 && l.by[by] || !exclusive && !l.exclusive
}

// unlock releases a lock, if the description holds it.
func (p *Process) unlock(key lockKey, by *description) {
	l := p.locks[key]
	if l == nil || !l.by[by] {
		return
	}
	if delete(l.by, by); len(l.by) == 0 {
		delete(p.locks, key)
	}
	p.unlocked.Broadcast()
}
