package sim_test

import (
	"bytes"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"path"
	"runtime/debug"
	"slices"
	"strings"
	"unsafe"

	"golang.org/x/sys/unix"
)

// path returns a random relative path. It cannot escape the test's directory, because ".." appears only after a name
// and never in the target of a symbolic link.
func (s *sequence) path() string {
	name := func() string { return pick(s, "a", "b", "c", "d") }
	switch s.IntN(24) {
	case 0, 1, 2, 3, 4:
		return name() + "/" + name()
	case 5:
		return name() + "/" + name() + "/" + name()
	case 6, 7:
		return name() + "/"
	case 8:
		return name() + pick(s, "/.", "/..", "/../"+name(), "//./"+name())
	case 9:
		long := strings.Repeat("x", pick(s, 255, 256))
		return pick(s, "", long, name()+"/"+long, long+"/"+name(), strings.Repeat("a/", 2048))
	}
	return name()
}

// pathAt is a directory descriptor and a path, the arguments of calls such as openat.
type pathAt struct {
	slot, fd int // slot is the index of fd in sequence.fds, or -1 for AT_FDCWD
	path     string
}

func (s *sequence) pathAt() pathAt {
	a := pathAt{-1, unix.AT_FDCWD, s.path()}
	if s.IntN(4) == 0 && a.path != "" && len(a.path) < unix.PathMax { // the precedence of two errors is unspecified
		a.slot, a.fd = s.slot()
	}
	return a
}

func (a pathAt) String() string {
	if a.slot < 0 {
		return fmt.Sprintf("%.12q(%d)", a.path, len(a.path))
	}
	return fmt.Sprintf("#%d:%.12q(%d)", a.slot, a.path, len(a.path))
}

// describeStat formats a stat result. For a directory it omits the size, the link count and the inherited setgid bit.
func describeStat(st unix.Stat_t) string {
	if st.Mode&unix.S_IFMT == unix.S_IFDIR {
		return fmt.Sprintf("mode %o", st.Mode&^unix.S_ISGID)
	}
	return fmt.Sprintf("mode %o, %d bytes, %d links", st.Mode, st.Size, st.Nlink)
}

// mode returns a random mode with all owner permissions, so that results are the same for root and other users.
func (s *sequence) mode() uint32 {
	return 0o700 | s.Uint32N(0o100) | pick[uint32](s, 0, 0, unix.S_ISVTX)
}

func (s *sequence) open(a pathAt, flags int) {
	slot, mode := s.IntN(len(s.fds)), s.mode()
	fd, err := unix.Openat(a.fd, a.path, flags, mode)
	s.logf("#%d = openat(%v, %#x, %o): %v", slot, a, flags, mode, err)
	if err == nil {
		s.setSlot(slot, fd)
	}
}

func (s *sequence) close() {
	slot, fd := s.slot()
	s.logf("close(#%d): %v", slot, unix.Close(fd))
	s.fds[slot] = -1
}

func (s *sequence) dup() {
	from, fd := s.slot()
	to := s.IntN(len(s.fds))
	fd, err := unix.Dup(fd)
	s.logf("#%d = dup(#%d): %v", to, from, err)
	if err == nil {
		s.setSlot(to, fd)
	}
}

func (s *sequence) fstat() {
	slot, fd := s.slot()
	var st unix.Stat_t
	err := unix.Fstat(fd, &st)
	s.logf("fstat(#%d): %s, %v", slot, describeStat(st), err)
}

// pathCalls makes system calls on paths and directories.
func pathCalls(s *sequence) {
	root, err := os.Getwd()
	mustDo(err)
	open := func() {
		s.open(s.pathAt(), pick(s, 0, 0, unix.O_NOFOLLOW)|pick(s, unix.O_RDONLY, unix.O_RDWR,
			unix.O_DIRECTORY, unix.O_DIRECTORY,
			unix.O_CREAT, unix.O_CREAT|unix.O_RDWR, unix.O_CREAT|unix.O_EXCL, unix.O_WRONLY|unix.O_TRUNC))
	}
	mkdir := func() {
		a, mode := s.pathAt(), s.mode()
		s.logf("mkdirat(%v, %o): %v", a, mode, unix.Mkdirat(a.fd, a.path, mode))
	}
	rename := func() {
		from, to, flags := s.pathAt(), s.pathAt(), pick[uint](s, 0, 0, unix.RENAME_NOREPLACE)
		if len(to.path) == 0 || len(to.path) >= unix.PathMax {
			return
		}
		err := unix.Renameat2(from.fd, from.path, to.fd, to.path, flags)
		if err == unix.EEXIST && flags == 0 {
			err = unix.ENOTEMPTY // rename(2) allows both
		}
		if err == unix.ENOTEMPTY && (strings.HasSuffix(from.path, "/") || strings.HasSuffix(to.path, "/")) {
			err = unix.ENOTDIR // if both errors apply, which one is returned depends on the Linux version
		}
		s.logf("renameat2(%v, %v, %d): %v", from, to, flags, err)
	}
	unlink := func() {
		a, flags := s.pathAt(), pick(s, 0, unix.AT_REMOVEDIR)
		s.logf("unlinkat(%v, %#x): %v", a, flags, unix.Unlinkat(a.fd, a.path, flags))
	}
	s.repeat(200, open, open, mkdir, mkdir, rename, rename, unlink, unlink, s.fstat, s.list, func() {
		from, to, flags := s.pathAt(), s.pathAt(), pick(s, 0, unix.AT_SYMLINK_FOLLOW)
		if len(to.path) > 0 && len(to.path) < unix.PathMax {
			s.logf("linkat(%v, %v, %#x): %v", from, to, flags, unix.Linkat(from.fd, from.path, to.fd, to.path, flags))
		}
	}, func() {
		target, a := pick(s, "a", "b", "c", "a/b", "d/"), s.pathAt()
		s.logf("symlinkat(%q, %v): %v", target, a, unix.Symlinkat(target, a.fd, a.path))
	}, func() {
		a, b := s.pathAt(), make([]byte, pick(s, 1, 10))
		if a.path != "" {
			n, err := unix.Readlinkat(a.fd, a.path, b)
			s.logf("readlinkat(%v): %q, %v", a, b[:max(n, 0)], err)
		}
	}, func() {
		a, flags := s.pathAt(), pick(s, 0, unix.AT_SYMLINK_NOFOLLOW)
		var st unix.Stat_t
		err := unix.Fstatat(a.fd, a.path, &st, flags)
		s.logf("fstatat(%v, %#x): %s, %v", a, flags, describeStat(st), err)
	}, func() {
		a, mode := s.pathAt(), s.mode()
		s.logf("fchmodat(%v, %o): %v", a, mode, unix.Fchmodat(a.fd, a.path, mode, 0))
	}, func() {
		slot, fd := s.slot()
		mode := s.mode()
		s.logf("fchmod(#%d, %o): %v; fsync: %v", slot, mode, unix.Fchmod(fd, mode), s.sometimesSync(fd))
	}, func() {
		a, flags := s.pathAt(), pick(s, 0, unix.AT_SYMLINK_NOFOLLOW)
		times := []unix.Timespec{{Sec: s.Int64N(1e9)}, {Sec: s.Int64N(1e9)}}
		var st unix.Stat_t
		err := unix.UtimesNanoAt(a.fd, a.path, times, flags)
		if err == nil {
			err = unix.Fstatat(a.fd, a.path, &st, flags)
		}
		s.logf("utimensat(%v, %#x): %d, %v", a, flags, st.Mtim.Sec, err)
	}, func() {
		name, size := s.path(), s.Int64N(10)-1
		s.logf("truncate(%.12q, %d): %v", name, size, unix.Truncate(name, size))
	}, func() {
		slot, fd := s.slot()
		if s.IntN(2) == 0 {
			s.logf("fchdir(#%d): %v", slot, unix.Fchdir(fd))
		} else {
			s.logf("chdir to the initial directory: %v", unix.Chdir(root))
		}
		dir, err := unix.Getwd()
		_, relative, _ := strings.Cut(dir+"/", "/"+path.Base(path.Dir(root))+"/"+path.Base(root)+"/")
		s.logf("getcwd: %.20q, %v", relative, err)
	})
}

// sometimesSync calls fsync only occasionally, to keep the test fast on a real disk.
func (s *sequence) sometimesSync(fd int) error {
	if s.IntN(30) > 0 {
		return nil
	}
	return unix.Fsync(fd)
}

// list reads a directory from its beginning.
func (s *sequence) list() {
	slot, fd := s.slot()
	_, _ = unix.Seek(fd, 0, io.SeekStart) // if this fails, so does getdents
	var names []string
	for b := make([]byte, 512); ; {
		n, err := unix.Getdents(fd, b)
		if err == unix.ENOENT {
			err = nil // a removed directory may also read as empty
		}
		if n <= 0 {
			slices.Sort(names)
			s.logf("getdents(#%d): %.12q, %v", slot, names, err)
			return
		}
		_, _, names = unix.ParseDirent(b[:n], -1, names)
	}
}

// offset returns an offset or a size, often near the boundary of a page.
func (s *sequence) offset() int64 {
	return pick(s, s.Int64N(100), s.Int64N(20000), 4096*s.Int64N(5)+s.Int64N(3)-1)
}

func (s *sequence) pread() {
	slot, fd := s.slot()
	b, offset := make([]byte, max(s.offset(), 0)), s.offset()
	n, err := unix.Pread(fd, b, offset)
	s.logf("pread(#%d, %d, %d): %d, %x, %v", slot, len(b), offset, n, crc32.ChecksumIEEE(b), err)
}

func (s *sequence) pwrite() {
	slot, fd := s.slot()
	b, offset := s.payload(pick(s, 0, 1, 100, 5000)), s.offset()
	n, err := unix.Pwrite(fd, b, offset)
	s.logf("pwrite(#%d, %d, %d): %d, %v", slot, len(b), offset, n, err)
}

func (s *sequence) ftruncate() {
	slot, fd := s.slot()
	size := s.offset()
	s.logf("ftruncate(#%d, %d): %v", slot, size, unix.Ftruncate(fd, size))
}

// openFile opens one of two files, or the directory.
func (s *sequence) openFile(flags int) {
	if s.IntN(10) == 0 {
		s.open(pathAt{-1, unix.AT_FDCWD, "."}, unix.O_RDONLY)
		return
	}
	access := pick(s, unix.O_RDONLY, unix.O_WRONLY, unix.O_RDWR, unix.O_RDWR, unix.O_RDWR)
	if access == unix.O_RDONLY {
		flags &^= unix.O_TRUNC // O_TRUNC with O_RDONLY is unspecified
	}
	s.open(pathAt{-1, unix.AT_FDCWD, pick(s, "f", "f", "g")}, unix.O_CREAT|access|flags)
}

func statOf(fd int) (st unix.Stat_t) {
	_ = unix.Fstat(fd, &st) // a closed descriptor has no type and no size
	return st
}

func isDir(fd int) bool { return statOf(fd).Mode&unix.S_IFMT == unix.S_IFDIR }

func dataCalls(s *sequence) {
	open := func() { s.openFile(pick(s, 0, 0, unix.O_APPEND, unix.O_TRUNC, unix.O_CLOEXEC, unix.O_NONBLOCK)) }
	s.repeat(3, open)
	s.repeat(150, open, s.close, s.dup, s.fstat, s.pread, s.pread, s.pwrite, s.ftruncate, s.seekExtent, func() {
		slot, fd := s.slot()
		b := make([]byte, 2+s.IntN(6000))
		read := pick(s, unix.Read, func(fd int, b []byte) (int, error) { return unix.Readv(fd, [][]byte{b[:1], b[1:]}) })
		n, err := read(fd, b)
		s.logf("read(#%d, %d): %d, %x, %v", slot, len(b), max(n, 0), crc32.ChecksumIEEE(b), err)
	}, func() {
		slot, fd := s.slot()
		b := s.payload(2 + s.IntN(6000))
		write := pick(s, unix.Write, func(fd int, b []byte) (int, error) { return unix.Writev(fd, [][]byte{b[:1], b[1:]}) })
		n, err := write(fd, b)
		s.logf("write(#%d, %d): %d, %v", slot, len(b), max(n, 0), err)
	}, func() {
		slot, fd := s.slot()
		offset, whence := pick(s, 0, s.offset(), -s.offset()), pick(s, io.SeekStart, io.SeekCurrent, io.SeekEnd, 9)
		if !isDir(fd) {
			position, err := unix.Seek(fd, offset, whence)
			s.logf("lseek(#%d, %d, %d): %d, %v", slot, offset, whence, position, err)
		}
	}, func() {
		slot, fd := s.slot()
		mode, offset, size := pick[uint32](s, 0, unix.FALLOC_FL_KEEP_SIZE), s.offset(), s.offset()
		err := unix.Fallocate(fd, mode, offset, size)
		if err == unix.EOPNOTSUPP && s.simLines != nil { // the real file system lacks fallocate
			if err = nil; mode == 0 {
				err = unix.Ftruncate(fd, max(statOf(fd).Size, offset+size))
			}
		}
		s.logf("fallocate(#%d, %d, %d, %d): %v", slot, mode, offset, size, err)
	}, func() {
		slot, fd := s.slot()
		flags := pick(s, 0, unix.O_APPEND, unix.O_NONBLOCK, unix.O_RDWR|unix.O_TRUNC)
		_, err := unix.FcntlInt(uintptr(fd), unix.F_SETFL, flags)
		s.logf("fcntl(#%d, F_SETFL, %#x): %v", slot, flags, err)
	}, func() {
		slot, fd := s.slot()
		flags, err := unix.FcntlInt(uintptr(fd), unix.F_GETFL, 0)
		fdFlags, _ := unix.FcntlInt(uintptr(fd), unix.F_GETFD, 0) // fails with the same error
		const compared = unix.O_ACCMODE | unix.O_APPEND | unix.O_NONBLOCK | unix.O_CREAT | unix.O_TRUNC | unix.O_CLOEXEC
		s.logf("fcntl(#%d, F_GETFL, F_GETFD): %#x, %d, %v; fsync: %v",
			slot, flags&compared, fdFlags, err, s.sometimesSync(fd))
	}, func() {
		name := pick(s, "f", "g")
		s.logf("unlink(%s): %v", name, unix.Unlink(name))
	})
}

// seekExtent seeks with SEEK_DATA or SEEK_HOLE, and logs whether the result is valid. Every file system guarantees
// that a hole contains only zeros, and that the end of the file is a hole.
func (s *sequence) seekExtent() {
	slot, fd := s.slot()
	from, whence := s.offset(), pick(s, unix.SEEK_DATA, unix.SEEK_HOLE)
	content := make([]byte, statOf(fd).Size)
	if _, err := unix.Pread(fd, content, 0); err != nil || from < 0 {
		return
	}
	size := int64(len(content))
	zeros := func(from, to int64) bool { return len(bytes.Trim(content[from:min(to, size)], "\x00")) == 0 }
	position, err := unix.Seek(fd, from, whence)
	var valid bool
	switch {
	case from >= size:
		valid = err == unix.ENXIO
	case err != nil:
		valid = err == unix.ENXIO && whence == unix.SEEK_DATA && zeros(from, size)
	case whence == unix.SEEK_DATA:
		valid = from <= position && position < size && zeros(from, position)
	default:
		valid = from <= position && position <= size && zeros(position, position+1)
	}
	_, err = unix.Seek(fd, from, io.SeekStart)
	s.logf("lseek(#%d, %d, %d) is valid: %t, %v", slot, from, whence, valid, err)
}

func lockCalls(s *sequence) {
	open := func() { s.openFile(0) }
	flock := func() {
		slot, fd := s.slot()
		how := pick(s, unix.LOCK_SH, unix.LOCK_EX, unix.LOCK_UN)
		err := unix.Flock(fd, how|unix.LOCK_NB)
		s.logf("flock(#%d, %d): %v", slot, how, err)
		if err == unix.EWOULDBLOCK {
			mustDo(unix.Flock(fd, unix.LOCK_UN)) // a failed conversion may or may not keep the old lock
		}
	}
	fcntl := func() {
		slot, fd := s.slot()
		command := pick(s, unix.F_SETLK, unix.F_OFD_SETLK, unix.F_OFD_SETLK, unix.F_GETLK, unix.F_OFD_GETLK)
		isQuery := command == unix.F_GETLK || command == unix.F_OFD_GETLK
		l := unix.Flock_t{
			Type: pick[int16](s, unix.F_RDLCK, unix.F_WRLCK), Start: s.Int64N(12) - 1, Len: s.Int64N(8) - 2,
			Whence: pick[int16](s, io.SeekStart, io.SeekStart, io.SeekCurrent, io.SeekEnd),
		}
		if !isQuery && s.IntN(3) == 0 {
			l.Type = unix.F_UNLCK
		}
		if isDir(fd) {
			l.Whence = io.SeekStart // the size of a directory depends on the file system
		}
		request := l
		err := unix.FcntlFlock(uintptr(fd), command, &l)
		// F_GETLK may return any of the conflicting locks.
		s.logf("fcntl(#%d, %d, %v): free %t, %v", slot, command, request, l.Type == unix.F_UNLCK, err)
	}
	s.repeat(5, open)
	s.repeat(150, open, open, s.close, s.dup, flock, flock, flock,
		fcntl, fcntl, fcntl, fcntl, fcntl, fcntl, fcntl, func() {
			slot, fd := s.slot()
			size := s.Int64N(6)
			s.logf("ftruncate(#%d, %d): %v", slot, size, unix.Ftruncate(fd, size))
		})
}

// mapping is a memory mapping of a file. It keeps a descriptor to query the file's size.
type mapping struct {
	address, size uintptr
	offset        int64
	fd            int
}

// touch stores value at an offset, unless value is zero, and returns the byte there, or -1 if the access faults.
func (m mapping) touch(offset uintptr, value byte) (loaded int) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		if recover() != nil {
			loaded = -1
		}
	}()
	offset += m.address
	b := *(**byte)(unsafe.Pointer(&offset))
	if value != 0 {
		*b = value
	}
	return int(*b)
}

func mmapCalls(s *sequence) {
	const page = 4096
	if os.Getpagesize() != page {
		return
	}
	var mappings []mapping
	call := func(number uintptr, args ...uintptr) (uintptr, error) {
		args = append(args, 0, 0, 0, 0)
		r, r2, errno := unix.Syscall6(number, args[0], args[1], args[2], args[3], args[4], args[5])
		if errno != 0 {
			return 0, errno
		}
		s.logf("Syscall6: r2 equals a2 or a3: %t", r2 == args[1] || r2 == args[2])
		return r, nil
	}
	protection := func() uintptr { return pick[uintptr](s, unix.PROT_READ, 3, 3, 3, 3, unix.PROT_NONE) }
	add := func(m mapping) {
		var err error
		m.fd, err = unix.Dup(m.fd)
		mustDo(err)
		mappings = append(mappings, m)
	}
	mmap := func() {
		slot, fd := s.slot()
		size, offset := uintptr(s.IntN(4*page)), pick[int64](s, 0, 0, 0, page, 2*page, 1)
		prot, flags := protection(), pick[uintptr](s, unix.MAP_SHARED, unix.MAP_SHARED, unix.MAP_PRIVATE)
		address, err := call(unix.SYS_MMAP, 0, size, prot, flags, uintptr(fd), uintptr(offset))
		s.logf("mapping %d = mmap(%d, %d, %d, #%d, %d): %v", len(mappings), size, prot, flags, slot, offset, err)
		if err == nil {
			add(mapping{address, (size + page - 1) &^ (page - 1), offset, fd})
		}
	}
	onMapping := func(step func(i int, m mapping)) func() {
		return func() {
			if len(mappings) > 0 {
				i := s.IntN(len(mappings))
				step(i, mappings[i])
			}
		}
	}
	touch := onMapping(func(i int, m mapping) {
		offset := uintptr(s.IntN(int(m.size/page))*page + pick(s, 0, 50, page-1))
		store := pick(s, 0, s.payload(1)[0])
		if size, pos := statOf(m.fd).Size, m.offset+int64(offset); pos >= size && pos/page == size/page && size%page != 0 {
			store = 0 // the effect of a store between the end of the file and the end of its page is unspecified
		}
		s.logf("mapping %d at %d, store %d: %d", i, offset, store, m.touch(offset, store))
	})
	unmap := func(i int, m mapping, from, to uintptr) {
		_, err := call(unix.SYS_MUNMAP, m.address+from, to-from)
		s.logf("munmap(mapping %d, %d to %d): %v", i, from, to, err)
		mappings = slices.Delete(mappings, i, i+1)
		if from > 0 {
			add(mapping{m.address, from, m.offset, m.fd})
		}
		if to < m.size {
			add(mapping{m.address + to, m.size - to, m.offset + int64(to), m.fd})
		}
		mustDo(unix.Close(m.fd))
	}
	open := func() { s.openFile(pick(s, 0, 0, 0, 0, unix.O_TRUNC)) }
	s.repeat(3, open)
	s.repeat(200, open, s.close, mmap, mmap, touch, touch, touch, touch, touch, touch, touch, touch,
		s.pread, s.pread, s.pwrite, s.pwrite, s.ftruncate, s.seekExtent, onMapping(func(i int, m mapping) {
			from := uintptr(s.IntN(int(m.size/page))) * page
			unmap(i, m, from, pick(s, from+page, m.size))
		}), onMapping(func(i int, m mapping) {
			size := uintptr(s.IntN(6)) * page
			address, err := call(unix.SYS_MREMAP, m.address, m.size, size, unix.MREMAP_MAYMOVE)
			s.logf("mremap(mapping %d, %d): %v", i, size, err)
			if err == nil {
				mappings[i].address, mappings[i].size = address, size
			}
		}), onMapping(func(i int, m mapping) {
			switch s.IntN(3) {
			case 0:
				prot := protection()
				_, err := call(unix.SYS_MPROTECT, m.address, m.size, prot)
				s.logf("mprotect(mapping %d, %d): %v", i, prot, err)
			case 1:
				flags := pick[uintptr](s, unix.MS_ASYNC, unix.MS_INVALIDATE, unix.MS_SYNC, unix.MS_SYNC|unix.MS_ASYNC, 64)
				_, err := call(unix.SYS_MSYNC, m.address+pick[uintptr](s, 0, 0, 1), m.size, flags)
				s.logf("msync(mapping %d, %d): %v", i, flags, err)
			default:
				advice := pick[uintptr](s, unix.MADV_DONTNEED, unix.MADV_RANDOM)
				_, err := call(unix.SYS_MADVISE, m.address, m.size, advice)
				s.logf("madvise(mapping %d, %d): %v", i, advice, err)
			}
		}))
	for len(mappings) > 0 {
		unmap(0, mappings[0], 0, mappings[0].size)
	}
	for _, name := range []string{"f", "g"} {
		content, err := os.ReadFile(name)
		s.logf("final content of %s: %d bytes, %x, %v", name, len(content), crc32.ChecksumIEEE(content), err)
	}
}
