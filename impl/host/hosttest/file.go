package hosttest

import (
	"io"
	"io/fs"
	"path"
	"syscall"
)

// file is an open file. Its fields are guarded by Disk.mu.
type file struct {
	disk       *Disk
	generation int // Disk.generation when the file was opened
	name       string
	node       *inode
	readable   bool
	writable   bool
	append     bool
	offset     int64
	closed     bool
}

// lock locks the disk and returns a function to unlock it, or an error if the file is closed
// or was opened before a power failure.
func (f *file) lock(op string) (unlock func(), err error) {
	f.disk.mu.Lock()
	switch {
	case f.generation != f.disk.generation:
		err = &fs.PathError{Op: op, Path: f.name, Err: errPowerFailure}
	case f.closed:
		err = &fs.PathError{Op: op, Path: f.name, Err: fs.ErrClosed}
	default:
		return f.disk.mu.Unlock, nil
	}
	f.disk.mu.Unlock()
	return nil, err
}

func (f *file) Name() string { return f.name }

func (f *file) Stat() (fs.FileInfo, error) {
	unlock, err := f.lock("stat")
	if err != nil {
		return nil, err
	}
	defer unlock()
	return info{path.Base(f.name), int64(len(f.node.live)), f.node.dir}, nil
}

// checkAccess returns an error if the open mode does not allow op, the file is a directory, or off is negative.
func (f *file) checkAccess(op string, allowed bool, off int64) error {
	switch {
	case !allowed:
		return &fs.PathError{Op: op, Path: f.name, Err: syscall.EBADF}
	case f.node.dir:
		return &fs.PathError{Op: op, Path: f.name, Err: syscall.EISDIR}
	case off < 0:
		return &fs.PathError{Op: op, Path: f.name, Err: syscall.EINVAL}
	}
	return nil
}

// readAt is ReadAt for a caller that holds Disk.mu.
func (f *file) readAt(b []byte, off int64) (int, error) {
	if err := f.checkAccess("read", f.readable, off); err != nil {
		return 0, err
	}
	if err := f.disk.injectedError("read", f.name); err != nil {
		return 0, err
	}
	if off >= int64(len(f.node.live)) {
		return 0, io.EOF
	}
	n := copy(b, f.node.live[off:])
	if n < len(b) {
		return n, io.EOF
	}
	return n, nil
}

func (f *file) ReadAt(b []byte, off int64) (int, error) {
	unlock, err := f.lock("read")
	if err != nil {
		return 0, err
	}
	defer unlock()
	return f.readAt(b, off)
}

func (f *file) Read(b []byte) (int, error) {
	unlock, err := f.lock("read")
	if err != nil {
		return 0, err
	}
	defer unlock()
	n, err := f.readAt(b, f.offset)
	f.offset += int64(n)
	if n > 0 && err == io.EOF {
		err = nil
	}
	return n, err
}

// writeAt writes b at off, even in append mode; with an injected error, it writes only the first half. The caller
// holds Disk.mu.
func (f *file) writeAt(b []byte, off int64) (int, error) {
	if err := f.checkAccess("write", f.writable, off); err != nil {
		return 0, err
	}
	err := f.disk.injectedError("write", f.name)
	if err != nil {
		b = b[:len(b)/2]
	}
	end := int(off) + len(b)
	if end > len(f.node.live) {
		f.node.resize(end)
	}
	copy(f.node.live[off:], b)
	f.node.markDirty(int(off), end)
	return len(b), err
}

func (f *file) WriteAt(b []byte, off int64) (int, error) {
	unlock, err := f.lock("write")
	if err != nil {
		return 0, err
	}
	defer unlock()
	if f.append {
		return 0, &fs.PathError{Op: "write", Path: f.name, Err: syscall.EINVAL}
	}
	return f.writeAt(b, off)
}

func (f *file) Write(b []byte) (int, error) {
	unlock, err := f.lock("write")
	if err != nil {
		return 0, err
	}
	defer unlock()
	if f.append {
		f.offset = int64(len(f.node.live))
	}
	n, err := f.writeAt(b, f.offset)
	f.offset += int64(n)
	return n, err
}

func (f *file) Seek(offset int64, whence int) (int64, error) {
	unlock, err := f.lock("seek")
	if err != nil {
		return 0, err
	}
	defer unlock()
	switch whence {
	case io.SeekCurrent:
		offset += f.offset
	case io.SeekEnd:
		offset += int64(len(f.node.live))
	}
	if offset < 0 {
		return 0, &fs.PathError{Op: "seek", Path: f.name, Err: syscall.EINVAL}
	}
	f.offset = offset
	return offset, nil
}

func (f *file) Truncate(size int64) error {
	unlock, err := f.lock("truncate")
	if err != nil {
		return err
	}
	defer unlock()
	if !f.writable || size < 0 {
		return &fs.PathError{Op: "truncate", Path: f.name, Err: syscall.EINVAL}
	}
	if err := f.disk.injectedError("truncate", f.name); err != nil {
		return err
	}
	f.node.resize(int(size))
	return nil
}

func (f *file) Sync() error {
	unlock, err := f.lock("sync")
	if err != nil {
		return err
	}
	defer unlock()
	if err = f.disk.injectedError("sync", f.name); err == nil {
		f.node.sync()
	}
	f.node.dirty, f.node.resized = nil, false
	return err
}

func (f *file) Close() error {
	unlock, err := f.lock("close")
	if err != nil {
		return err
	}
	defer unlock()
	f.closed = true
	return nil
}
