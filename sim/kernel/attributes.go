package kernel

import (
	"cmp"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"tribune/sim/detrt"
	"tribune/sim/simdisk"
)

func fstatat(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	info, _, err := p.lookupAt(c, c.Args[3])
	if err == 0 {
		put(c, 2, info.linux())
	}
	return 0, err
}

func statx(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	const reservedField = 1 << 31
	if c.Args[2]&statxSyncType == statxSyncType || c.Args[3]&reservedField != 0 {
		return 0, unix.EINVAL
	}
	info, _, err := p.lookupAt(c, c.Args[2])
	if err == 0 {
		put(c, 4, info.extended())
	}
	return 0, err
}

func fstat(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	info, _, err := p.lookupDescriptor(c)
	if err == 0 {
		put(c, 1, info.linux())
	}
	return 0, err
}

// faccessat handles faccessat and faccessat2. Permissions are checked as for root: only execute permission can be
// denied.
func faccessat(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	if c.Number == unix.SYS_FACCESSAT {
		c = c.Set(3, 0)
	}
	if uint32(c.Args[2])&^(accessRead|accessWrite|accessExecute) != 0 {
		return 0, unix.EINVAL
	}
	info, f, err := p.lookupAt(c, c.Args[3])
	isOnDisk := err == 0 && f != nil
	if isOnDisk && c.Args[2]&accessWrite != 0 && p.view.ReadOnly() {
		return 0, unix.EROFS
	}
	if err == 0 && c.Args[2]&accessExecute != 0 && info.mode&0o111 == 0 && !info.isDir() {
		err = unix.EACCES
	}
	if err == 0 {
		err = p.permit(info, uint32(c.Args[2]))
	}
	return 0, err
}

// setAttributes calls set to change attributes of f, and notifies inotify watches. It returns EPERM if f is nil, that
// is, for an object that is not on the disk, and EROFS if the disk is read-only.
func (p *Process) setAttributes(f *simdisk.File, set func()) syscall.Errno {
	if f == nil {
		return unix.EPERM
	}
	if p.view.ReadOnly() {
		return unix.EROFS
	}
	set()
	if name, named := f.Path(); named {
		p.notifyWatches(name, unix.IN_ATTRIB)
	}
	return 0
}

// fchmodat handles fchmodat and fchmodat2.
func fchmodat(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	if c.Number == unix.SYS_FCHMODAT {
		c = c.Set(3, 0)
	}
	info, f, err := p.lookupAt(c, c.Args[3])
	switch {
	case err != 0:
		return 0, err
	case info.mode&unix.S_IFMT == unix.S_IFLNK:
		return 0, unix.EOPNOTSUPP
	}
	mode := fileMode(c.Args[2])
	return 0, p.setAttributes(f, func() { f.SetMode(mode) })
}

func fchmod(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	info, f, err := p.lookupDescriptor(c)
	switch kind := info.mode & unix.S_IFMT; {
	case err != 0:
		return 0, err
	case kind == unix.S_IFSOCK, kind == unix.S_IFIFO:
		return 0, 0 // there are no other users whom the mode could keep out
	}
	mode := fileMode(c.Args[1])
	return 0, p.setAttributes(f, func() { f.SetMode(mode) })
}

func fchownat(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	_, _, err := p.lookupAt(c, c.Args[4])
	return 0, cmp.Or(err, checkChown(c.Args[2]), checkChown(c.Args[3]))
}

func fchown(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	_, err := p.find(c, 0)
	return 0, cmp.Or(err, checkChown(c.Args[1]), checkChown(c.Args[2]))
}

// checkChown returns EPERM for a change to another user or group, which only root may make.
func checkChown(id uintptr) syscall.Errno {
	if int32(id) != -1 && int32(id) != userID {
		return unix.EPERM
	}
	return 0
}

func utimensat(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	requested := [2]unix.Timespec{{Nsec: unix.UTIME_NOW}, {Nsec: unix.UTIME_NOW}}
	if c.Args[2] != 0 {
		requested = *(*[2]unix.Timespec)(c.Pointer(2))
	}
	if requested[0].Nsec == unix.UTIME_OMIT && requested[1].Nsec == unix.UTIME_OMIT {
		return 0, 0 // Linux does not even look up the file
	}
	flags := c.Args[3]
	if c.Args[1] == 0 { // futimens
		flags |= unix.AT_EMPTY_PATH
	}
	_, f, err := p.lookupAt(c, flags)
	if err != 0 {
		return 0, err
	}
	var times [2]time.Time
	for i, t := range requested {
		switch {
		case t.Nsec == unix.UTIME_OMIT:
		case t.Nsec == unix.UTIME_NOW:
			times[i] = time.Now()
		case t.Nsec < 0 || t.Nsec >= 1e9:
			return 0, unix.EINVAL
		default:
			times[i] = time.Unix(t.Unix())
		}
	}
	return 0, p.setAttributes(f, func() { f.SetTimes(times[0], times[1]) })
}

// statfs handles statfs and fstatfs. There is one file system.
func statfs(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	const blockSize, unlimited = 4096, 1 << 40
	var err syscall.Errno
	if c.Number == unix.SYS_FSTATFS {
		_, err = p.find(c, 0)
	} else {
		_, _, err = p.lookupAt(inCwd(c), 0)
	}
	if err != 0 {
		return 0, err
	}
	capacity, used := p.view.Space()
	capacity = cmp.Or(capacity, unlimited)
	free := uint64(max(capacity-used, 0) / blockSize)
	stat := unix.Statfs_t{
		Type: unix.EXT4_SUPER_MAGIC, Bsize: blockSize, Frsize: blockSize, Namelen: unix.NAME_MAX,
		Blocks: uint64(capacity / blockSize), Bfree: free, Bavail: free, Files: 1 << 20, Ffree: 1 << 20,
	}
	if p.view.ReadOnly() {
		stat.Flags = unix.ST_RDONLY
	}
	put(c, 1, stat)
	return 0, 0
}
