package kernel

import (
	"io/fs"
	"time"

	"golang.org/x/sys/unix"

	"tribune/sim/simdisk"
)

// fileStat holds the result of stat.
type fileStat struct {
	mode       uint32 // including the type
	size       int64
	space      int64 // bytes on the disk
	inode      uint64
	extraLinks int // number of hard links minus one; -1 for a removed file

	modified, changed, accessed time.Time
}

func (f fileStat) isDir() bool { return f.mode&unix.S_IFMT == unix.S_IFDIR }

// specialBits pairs the setuid, setgid and sticky bits of Linux with those of package fs.
var specialBits = [...]struct {
	linux uint32
	fs    fs.FileMode
}{{unix.S_ISUID, fs.ModeSetuid}, {unix.S_ISGID, fs.ModeSetgid}, {unix.S_ISVTX, fs.ModeSticky}}

// fileMode converts the mode argument of a system call to an fs.FileMode.
func fileMode(arg uintptr) fs.FileMode {
	mode := fs.FileMode(arg).Perm()
	for _, bit := range specialBits {
		if uint32(arg)&bit.linux != 0 {
			mode |= bit.fs
		}
	}
	return mode
}

// statOf returns the metadata of a file on the disk.
func statOf(file *simdisk.File) fileStat {
	info, err := file.Stat()
	if err != nil { // the file is closed, or its process has ended
		return fileStat{}
	}
	a, _ := info.Sys().(simdisk.Attributes)
	f := fileStat{
		mode: uint32(a.Mode.Perm()), size: info.Size(), space: file.Space(), inode: a.Inode, extraLinks: a.Links - 1,
		modified: a.Modified, changed: a.Changed, accessed: a.Accessed,
	}
	if !a.HasMode {
		f.mode = uint32(info.Mode().Perm())
	}
	for _, bit := range specialBits {
		if a.Mode&bit.fs != 0 {
			f.mode |= bit.linux
		}
	}
	switch {
	case info.IsDir():
		f.mode |= unix.S_IFDIR
		f.size, f.space = pageSize, pageSize
		if a.Inode == 0 { // the root has no directory entry, but one link
			f.extraLinks = 0
		}
	case a.Kind == fs.ModeSymlink:
		f.mode = unix.S_IFLNK | 0o777
	case a.Kind == fs.ModeSocket:
		f.mode |= unix.S_IFSOCK
	default:
		f.mode |= unix.S_IFREG
	}
	return f
}

// linux returns the metadata as a Linux struct stat.
func (f fileStat) linux() unix.Stat_t {
	const block = 512
	s := unix.Stat_t{
		Dev: 1, Ino: f.inode + 1, Mode: f.mode, Uid: userID, Gid: userID,
		Size: f.size, Blksize: pageSize, Blocks: f.space / block,
		Atim: timespec(f.accessed), Mtim: timespec(f.modified), Ctim: timespec(f.changed),
	}
	setCount(&s.Nlink, 1+f.extraLinks)
	return s
}

// extended returns the metadata as a Linux struct statx. Like some file systems, it has no time of birth.
func (f fileStat) extended() unix.Statx_t {
	s := f.linux()
	timestamp := func(t unix.Timespec) unix.StatxTimestamp {
		return unix.StatxTimestamp{Sec: t.Sec, Nsec: uint32(t.Nsec)}
	}
	return unix.Statx_t{
		Mask: unix.STATX_BASIC_STATS, Dev_minor: uint32(s.Dev), Ino: s.Ino, Mode: uint16(s.Mode), Nlink: uint32(s.Nlink),
		Uid: s.Uid, Gid: s.Gid, Size: uint64(s.Size), Blksize: uint32(s.Blksize), Blocks: uint64(s.Blocks),
		Atime: timestamp(s.Atim), Mtime: timestamp(s.Mtim), Ctime: timestamp(s.Ctim),
	}
}

// timespec converts a time. The zero time, which objects without timestamps have, becomes the Unix epoch.
func timespec(t time.Time) unix.Timespec {
	if t.IsZero() {
		return unix.Timespec{}
	}
	return unix.Timespec{Sec: t.Unix(), Nsec: int64(t.Nanosecond())}
}

// setCount sets a field whose type depends on the architecture.
func setCount[T uint32 | uint64](to *T, n int) { *to = T(n) }
