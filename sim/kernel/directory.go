package kernel

import (
	"encoding/binary"
	"io/fs"
	"syscall"

	"golang.org/x/sys/unix"

	"tribune/sim/detrt"
	"tribune/sim/simdisk"
)

// directory is a directory on the disk.
type directory struct {
	process *Process
	name    string
	listed  bool
	left    []fs.DirEntry // not yet read
}

func (d *directory) read([]byte) (int, syscall.Errno)  { return 0, unix.EISDIR }
func (d *directory) write([]byte) (int, syscall.Errno) { return 0, unix.EBADF }
func (d *directory) close() syscall.Errno              { return 0 }

func (d *directory) stat() fileStat {
	info := d.process.view.Peek(d.name)
	if info == nil { // it was removed
		return fileStat{mode: unix.S_IFDIR}
	}
	return statOf(info)
}

// getdents lists a directory. Each entry has the inode, the position, the size of the entry in two
// bytes, the type in one byte, and the name with a zero byte.
func getdents(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	const header, kind = 19, 18
	d, err := p.find(c, 0)
	if err != 0 {
		return 0, err
	}
	dir, ok := d.object.(*directory)
	if !ok {
		return 0, unix.ENOTDIR
	}
	if !dir.listed {
		list, err := p.Disk.ReadDir(dir.name)
		if err != nil {
			return 0, errno(err)
		}
		dir.left = list
		dir.listed = true
	}
	b := c.Room(1, c.Args[2])
	n := 0
	for ; len(dir.left) > 0; dir.left = dir.left[1:] {
		e := dir.left[0]
		size := (header + len(e.Name()) + 1 + 7) &^ 7
		if n+size > len(b) {
			break
		}
		at := b[n : n+size]
		clear(at)
		inode := uint64(1)
		if info, err := e.Info(); err == nil {
			if a, ok := info.Sys().(simdisk.Attributes); ok {
				inode += a.Inode
			}
		}
		binary.NativeEndian.PutUint64(at, inode)
		binary.NativeEndian.PutUint16(at[16:], uint16(size))
		at[kind] = unix.DT_REG
		switch e.Type() {
		case fs.ModeDir:
			at[kind] = unix.DT_DIR
		case fs.ModeSymlink:
			at[kind] = unix.DT_LNK
		case fs.ModeSocket:
			at[kind] = unix.DT_SOCK
		}
		copy(at[header:], e.Name())
		n += size
	}
	if n == 0 && len(dir.left) > 0 {
		return 0, unix.EINVAL
	}
	c.Fill(1, b[:n])
	return uintptr(n), 0
}
