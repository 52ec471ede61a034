package kernel

import (
	"io/fs"
	"time"

	"golang.org/x/sys/unix"

	"tribune/sim/simdisk"
)

// fileStat holds the result of stat.
type fileStat struct {
	mode     uint32 // including the type
	size     int64
	inode    uint64
	links    int // number of additional names; -1 for a removed file
	modified time.Time
}

// statOf converts the metadata of a file on the disk.
func statOf(info fs.FileInfo) fileStat {
	a, _ := info.Sys().(simdisk.Attributes)
	f := fileStat{mode: uint32(a.Mode), size: info.Size(), inode: a.Inode, modified: a.Modified}
	if a.Mode == 0 {
		f.mode = uint32(info.Mode().Perm())
	}
	if !info.IsDir() {
		f.links = a.Links - 1
	}
	switch {
	case info.IsDir():
		f.mode |= unix.S_IFDIR
		f.size = 4096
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
	at := unix.NsecToTimespec(f.modified.UnixNano())
	s := unix.Stat_t{
		Dev: 1, Ino: f.inode + 1, Mode: f.mode, Uid: user, Gid: user, Size: f.size,
		Blksize: 4096, Blocks: (f.size + block - 1) / block, Atim: at, Mtim: at, Ctim: at,
	}
	count(&s.Nlink, 1+f.links)
	return s
}

// count sets a number. Its type depends on the architecture.
func count[T uint32 | uint64](to *T, n int) { *to = T(n) }
