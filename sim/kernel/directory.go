package kernel

import (
	"cmp"
	"encoding/binary"
	"io"
	"io/fs"
	"path"
	"slices"
	"syscall"

	"golang.org/x/sys/unix"

	"tribune/sim/detrt"
	"tribune/sim/simdisk"
)

// directory is a directory on the disk.
type directory struct {
	file    *simdisk.File
	entries []dirent // snapshot taken by the first getdents after an open or a rewind; nil until then
	next    int      // index in entries
}

// dirent is an entry of a directory.
type dirent struct {
	name  string
	inode uint64
	kind  byte // such as DT_REG
}

func (d *directory) read([]byte) (int, syscall.Errno)  { return 0, unix.EISDIR }
func (d *directory) write([]byte) (int, syscall.Errno) { return 0, unix.EBADF }
func (d *directory) close() syscall.Errno              { return 0 }
func (d *directory) stat() fileStat                    { return statOf(d.file) }

// seek moves to a position that getdents has returned. After a seek to 0, getdents reads the entries again.
func (d *directory) seek(offset int64, whence int) (int64, syscall.Errno) {
	if whence == io.SeekCurrent {
		offset += int64(d.next)
	}
	if offset < 0 || whence != io.SeekStart && whence != io.SeekCurrent {
		return 0, unix.EINVAL
	}
	if d.next = int(offset); offset == 0 {
		d.entries = nil
	}
	return offset, 0
}

// list reads the entries of a directory from the disk.
func (p *Process) list(d *directory) syscall.Errno {
	name, named := d.file.Path()
	if !named {
		return unix.ENOENT
	}
	entries, err := p.Disk.ReadDir(name)
	if err != nil {
		return errno(err)
	}
	if p.NameHash != nil {
		slices.SortFunc(entries, func(a, b fs.DirEntry) int { return cmp.Compare(p.NameHash(a.Name()), p.NameHash(b.Name())) })
	}
	parent, _ := p.peek(path.Dir(name)) // exists, since the directory does
	d.entries = []dirent{{".", d.stat().inode, unix.DT_DIR}, {"..", parent.inode, unix.DT_DIR}}
	for _, e := range entries {
		info, _ := e.Info() // never fails: the entry holds its FileInfo
		x := dirent{e.Name(), inodeOf(info), unix.DT_REG}
		switch e.Type() {
		case fs.ModeDir:
			x.kind = unix.DT_DIR
		case fs.ModeSymlink:
			x.kind = unix.DT_LNK
		case fs.ModeSocket:
			x.kind = unix.DT_SOCK
		}
		d.entries = append(d.entries, x)
	}
	return 0
}

// getdents lists a directory. Each entry is a linux_dirent64: the inode number, the position of the next entry,
// the size of the entry in two bytes, the type in one byte, and the NUL-terminated name.
func getdents(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	const nameOffset, typeOffset = 19, 18
	d, err := p.find(c, 0)
	if err != 0 {
		return 0, err
	}
	dir, ok := d.object.(*directory)
	if !ok {
		return 0, unix.ENOTDIR
	}
	if dir.entries == nil {
		if err := p.list(dir); err != 0 {
			return 0, err
		}
	}
	b := c.Buffer(1, c.Args[2])
	n := 0
	for ; dir.next < len(dir.entries); dir.next++ {
		e := dir.entries[dir.next]
		size := (nameOffset + len(e.name) + 1 + 7) &^ 7
		if n+size > len(b) {
			break
		}
		record := b[n : n+size]
		clear(record)
		binary.NativeEndian.PutUint64(record, e.inode+1)
		binary.NativeEndian.PutUint64(record[8:], uint64(dir.next+1))
		binary.NativeEndian.PutUint16(record[16:], uint16(size))
		record[typeOffset] = e.kind
		copy(record[nameOffset:], e.name)
		n += size
	}
	if n == 0 && dir.next < len(dir.entries) {
		return 0, unix.EINVAL
	}
	c.Fill(1, b[:n])
	return uintptr(n), 0
}
