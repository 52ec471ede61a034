package kernel

import (
	"io"
	"syscall"

	"golang.org/x/sys/unix"

	"tribune/sim/detrt"
)

// currentOffset is the offset with which preadv2 and pwritev2 use and move the file offset, like readv and writev.
const currentOffset = ^uintptr(0)

// transferFlagsOf returns the flags of preadv2 or pwritev2, and EOPNOTSUPP if the file system lacks one of them.
func (p *Process) transferFlagsOf(c detrt.Call) (uint32, syscall.Errno) {
	const supported = unix.RWF_HIPRI | unix.RWF_DSYNC | unix.RWF_SYNC | unix.RWF_APPEND
	flags := uint32(c.Args[5])
	if flags&^supported != 0 {
		return 0, p.reportVariant(transferFlags, "flags %#x", flags)
	}
	return flags, 0
}

func preadv(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	d, offset, err := p.descriptorAndOffset(c, false)
	if err != 0 {
		return 0, err
	}
	b := make([]byte, totalLen(vectors(c, 1, c.Args[2])))
	n, err := d.readAt(b, offset)
	scatter(vectors(c, 1, c.Args[2]), b[:n])
	return uintptr(n), err
}

func pwritev(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	d, offset, err := p.descriptorAndOffset(c, true)
	if err != 0 {
		return 0, err
	}
	return writeResult(d.writeAt(gather(vectors(c, 1, c.Args[2])), offset))
}

func preadv2(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	if _, err := p.transferFlagsOf(c); err != 0 {
		return 0, err
	}
	if c.Args[3] == currentOffset {
		return readv(p, c)
	}
	return preadv(p, c)
}

func pwritev2(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	flags, err := p.transferFlagsOf(c)
	if err != 0 {
		return 0, err
	}
	d, err := p.find(c, 0)
	if err != 0 {
		return 0, err
	}
	r, isFile := d.object.(*regularFile)
	atCurrent := c.Args[3] == currentOffset
	switch {
	case !isFile && atCurrent: // the flags have a meaning only for files
		return writev(p, c)
	case !isFile:
		return pwritev(p, c)
	case !atCurrent && int64(c.Args[3]) < 0:
		return 0, unix.EINVAL
	case !d.allows(true):
		return 0, unix.EBADF
	}
	r = r.withTransferFlags(flags)
	b := gather(vectors(c, 1, c.Args[2]))
	switch {
	case !atCurrent:
		return writeResult(r.writeAt(b, int64(c.Args[3])))
	case flags&unix.RWF_APPEND == 0:
		return writeResult(r.write(b))
	}
	n, err := r.writeAt(b, 0) // appends
	if n > 0 {
		_, err = r.seek(0, io.SeekEnd)
	}
	return writeResult(n, err)
}

// withTransferFlags returns the file as if it had been opened with the equivalents of the flags of pwritev2. The result
// is a copy, since other calls may use the file while this one waits for the disk.
func (r regularFile) withTransferFlags(flags uint32) *regularFile {
	if flags&unix.RWF_DSYNC != 0 {
		r.flags |= unix.O_DSYNC
	}
	if flags&unix.RWF_SYNC != 0 {
		r.flags |= unix.O_SYNC
	}
	if flags&unix.RWF_APPEND != 0 {
		r.flags |= unix.O_APPEND
	}
	return &r
}
