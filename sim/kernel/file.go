package kernel

import (
	"io"
	"syscall"

	"golang.org/x/sys/unix"

	"tribune/impl/host"
	"tribune/sim/detrt"
)

// regular is a file on the disk.
type regular struct {
	process *Process
	name    string
	file    host.File
	inode   uint64
	synced  bool // each write is synced
}

func newRegular(p *Process, name string, f host.File, flags int) *regular {
	r := &regular{process: p, name: name, file: f, synced: flags&unix.O_DSYNC != 0}
	r.inode = r.stat().inode
	return r
}

func (r *regular) read(b []byte) (int, syscall.Errno) {
	r.process.store(r.inode)
	n, err := r.file.Read(b)
	return n, errno(err)
}

func (r *regular) write(b []byte) (int, syscall.Errno) {
	n, err := r.file.Write(b)
	if n > 0 && r.process.mapped(r.inode) {
		end, _ := r.file.Seek(0, io.SeekCurrent) // an open file always has a position
		r.process.load(r.inode, b[:n], end-int64(n))
	}
	return r.wrote(n, err)
}

func (r *regular) readAt(b []byte, at int64) (int, syscall.Errno) {
	r.process.store(r.inode)
	n, err := r.file.ReadAt(b, at)
	return n, errno(err)
}

func (r *regular) writeAt(b []byte, at int64) (int, syscall.Errno) {
	n, err := r.file.WriteAt(b, at)
	if n > 0 {
		r.process.load(r.inode, b[:n], at)
	}
	return r.wrote(n, err)
}

func (r *regular) wrote(n int, err error) (int, syscall.Errno) {
	if err == nil && r.synced {
		err = r.file.Sync()
	}
	return n, errno(err)
}

func (r *regular) sync() syscall.Errno {
	r.process.store(r.inode)
	return errno(r.file.Sync())
}

func (r *regular) stat() fileStat {
	info, err := r.file.Stat()
	if err != nil { // the process has ended
		return fileStat{}
	}
	return statOf(info)
}

func (r *regular) close() syscall.Errno { return errno(r.file.Close()) }

// regularFile returns the file on the disk to which a call refers.
func (p *Process) regularFile(c detrt.Call) (*regular, *descriptor, syscall.Errno) {
	d, err := p.find(c, 0)
	if err != 0 {
		return nil, nil, err
	}
	r, ok := d.object.(*regular)
	if !ok {
		return nil, nil, unix.EINVAL
	}
	return r, d, 0
}

func pread(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	r, d, err := p.regularFile(c)
	if err == unix.EINVAL {
		err = unix.ESPIPE
	}
	if err == 0 && d.flags&unix.O_ACCMODE == unix.O_WRONLY {
		err = unix.EBADF
	}
	if err != 0 {
		return 0, err
	}
	b := c.Room(1, c.Args[2])
	n, err := r.readAt(b, int64(c.Args[3]))
	c.Fill(1, b[:n])
	return uintptr(n), err
}

func pwrite(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	r, d, err := p.regularFile(c)
	if err == unix.EINVAL {
		err = unix.ESPIPE
	}
	if err == 0 && d.flags&unix.O_ACCMODE == unix.O_RDONLY {
		err = unix.EBADF
	}
	if err != 0 {
		return 0, err
	}
	n, err := r.writeAt(c.Bytes(1, c.Args[2]), int64(c.Args[3]))
	if n > 0 {
		err = 0 // the next write returns it again
	}
	return uintptr(n), err
}

// seek answers lseek. A directory can only be rewound.
func seek(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	d, err := p.find(c, 0)
	if err != 0 {
		return 0, err
	}
	switch o := d.object.(type) {
	case *regular:
		at, err := o.file.Seek(int64(c.Args[1]), int(c.Args[2]))
		return uintptr(at), errno(err)
	case *directory:
		o.listed = false
		return 0, 0
	case *fixed:
		at, err := o.rest.Seek(int64(c.Args[1]), int(c.Args[2]))
		return uintptr(at), errno(err)
	}
	return 0, unix.ESPIPE
}

// fsync answers fsync and fdatasync.
func fsync(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	d, err := p.find(c, 0)
	if err != 0 {
		return 0, err
	}
	switch o := d.object.(type) {
	case *regular:
		return 0, o.sync()
	case *directory:
		return 0, errno(p.Disk.SyncDir(o.name))
	}
	return 0, unix.EINVAL
}

func ftruncate(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	r, _, err := p.regularFile(c)
	if err != 0 {
		return 0, err
	}
	return 0, errno(r.file.Truncate(int64(c.Args[1])))
}

// hint answers readahead and sync_file_range. The latter makes no data safe: it leaves out the file's size and the disk's
// own cache.
func hint(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	_, _, err := p.regularFile(c)
	return 0, err
}

// fallocate extends a file. It does not reserve space: a full disk may refuse later writes that
// Linux would accept.
func fallocate(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	r, _, err := p.regularFile(c)
	if err != 0 {
		return 0, err
	}
	switch c.Args[1] {
	case unix.FALLOC_FL_KEEP_SIZE:
		return 0, 0
	case 0:
		if end := int64(c.Args[2] + c.Args[3]); end > r.stat().size {
			return 0, errno(r.file.Truncate(end))
		}
		return 0, 0
	}
	return 0, unix.EOPNOTSUPP
}
