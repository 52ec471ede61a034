package kernel

import (
	"cmp"
	"errors"
	"io"
	"io/fs"
	"path"
	"strings"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"tribune/sim/detrt"
	"tribune/sim/simdisk"
)

// cwd is the argument that stands for the working directory, in place of a directory's descriptor.
const cwd = ^uintptr(-unix.AT_FDCWD - 1)

// path returns the absolute name for a directory and a name in it, both arguments of a call. It
// resolves symbolic links, in the last part only if follow is set.
func (p *Process) path(c detrt.Call, dir, name int, follow bool) (string, syscall.Errno) {
	text := c.Text(name)
	if text == "" {
		return "", unix.ENOENT
	}
	if path.IsAbs(text) || int32(c.Args[dir]) == unix.AT_FDCWD {
		return p.resolve(p.dir, text, follow)
	}
	d, err := p.find(c, dir)
	if err != 0 {
		return "", err
	}
	if at, ok := d.object.(*directory); ok {
		return p.resolve(at.name, text, follow)
	}
	return "", unix.ENOTDIR
}

// resolve returns the absolute name for a name in a directory.
func (p *Process) resolve(dir, name string, follow bool) (string, syscall.Errno) {
	if path.IsAbs(name) {
		dir = "/"
	}
	if !p.view.Symlinks() {
		return path.Join(dir, name), 0
	}
	const limit = 40 // symbolic links in a name
	parts := strings.Split(name, "/")
	for links := 0; len(parts) > 0; {
		next := path.Join(dir, parts[0])
		parts = parts[1:]
		target := ""
		if len(parts) > 0 || follow {
			target = p.view.Readlink(next)
		}
		if target == "" {
			dir = next
			continue
		}
		if links++; links > limit {
			return "", unix.ELOOP
		}
		if path.IsAbs(target) {
			dir = "/"
		}
		parts = append(strings.Split(target, "/"), parts...)
	}
	return dir, 0
}

// errno returns the number of an error of the disk.
func errno(err error) syscall.Errno {
	var e syscall.Errno
	switch {
	case err == nil, err == io.EOF:
		return 0
	case errors.As(err, &e):
		return e
	case errors.Is(err, fs.ErrClosed):
		return unix.EBADF
	}
	return unix.EIO
}

// lookup returns the metadata of a file or a directory.
func (p *Process) lookup(name string) (fileStat, syscall.Errno) {
	if o := p.syntheticFile(name); o != nil {
		return o.stat(), 0
	}
	info, err := p.Disk.Stat(name)
	if err != nil {
		return fileStat{}, errno(err)
	}
	return statOf(info), 0
}

func openat(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	flags := int(int32(c.Args[2]))
	mode := fs.FileMode(c.Args[3]).Perm()
	name, err := p.path(c, 0, 1, flags&unix.O_NOFOLLOW == 0 &&
		flags&(unix.O_CREAT|unix.O_EXCL) != unix.O_CREAT|unix.O_EXCL)
	if err != 0 {
		return 0, err
	}
	if o := p.syntheticFile(name); o != nil {
		return p.add(o, flags), 0
	}
	info := p.view.Peek(name)
	switch {
	case flags&unix.O_TMPFILE == unix.O_TMPFILE:
		return 0, unix.EOPNOTSUPP
	case info != nil && !info.IsDir() && flags&unix.O_DIRECTORY != 0:
		return 0, unix.ENOTDIR
	case info != nil && info.IsDir() && flags&(unix.O_ACCMODE|unix.O_CREAT) == unix.O_RDONLY:
		return p.add(&directory{process: p, name: name}, flags), 0
	}
	f, e := p.Disk.OpenFile(name, flags, mode)
	if e != nil {
		return 0, errno(e)
	}
	if info == nil {
		p.view.SetMode(name, mode&^fs.FileMode(p.mask))
	}
	return p.add(newRegular(p, name, f, flags), flags), 0
}

func fstatat(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	if c.Args[3]&unix.AT_EMPTY_PATH != 0 && c.Text(1) == "" {
		d, err := p.find(c, 0)
		if err == 0 {
			put(c, 2, d.stat().linux())
		}
		return 0, err
	}
	name, err := p.path(c, 0, 1, c.Args[3]&unix.AT_SYMLINK_NOFOLLOW == 0)
	if err != 0 {
		return 0, err
	}
	about, err := p.lookup(name)
	if err == 0 {
		put(c, 2, about.linux())
	}
	return 0, err
}

func fstat(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	d, err := p.find(c, 0)
	if err == 0 {
		put(c, 1, d.stat().linux())
	}
	return 0, err
}

// exists answers calls that fail only if the file is missing.
func exists(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	name, err := p.path(c, 0, 1, c.Args[4]&unix.AT_SYMLINK_NOFOLLOW == 0)
	if err == 0 {
		_, err = p.lookup(name)
	}
	return 0, err
}

func faccessat(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	name, err := p.path(c, 0, 1, true)
	if err != 0 {
		return 0, err
	}
	about, err := p.lookup(name)
	if err == 0 && c.Args[2]&unix.X_OK != 0 && about.mode&0o111 == 0 {
		err = unix.EACCES
	}
	return 0, err
}

func linkat(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	from, err := p.path(c, 0, 1, c.Args[4]&unix.AT_SYMLINK_FOLLOW != 0)
	if err != 0 {
		return 0, err
	}
	to, err := p.path(c, 2, 3, false)
	if err != 0 {
		return 0, err
	}
	return 0, errno(p.Disk.Make(to, simdisk.HardLink(from)))
}

func symlinkat(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	target := c.Text(0)
	if target == "" {
		return 0, unix.ENOENT
	}
	name, err := p.path(c, 1, 2, false)
	if err != 0 {
		return 0, err
	}
	return 0, errno(p.Disk.Make(name, simdisk.Symlink(target)))
}

// readlinkat also answers /proc/self/exe, the file of the program.
func readlinkat(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	name, err := p.path(c, 0, 1, false)
	if err != 0 {
		return 0, err
	}
	target := p.view.Readlink(name)
	if name == "/proc/self/exe" {
		target = p.program
	}
	if target == "" {
		if _, err := p.lookup(name); err != 0 {
			return 0, err
		}
		return 0, unix.EINVAL
	}
	b := []byte(target)
	b = b[:min(uintptr(len(b)), c.Args[3])]
	c.Write(2, b)
	return uintptr(len(b)), 0
}

func mkdirat(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	name, err := p.path(c, 0, 1, false)
	if err != 0 {
		return 0, err
	}
	if p.view.Peek(name) != nil {
		return 0, unix.EEXIST
	}
	switch parent := p.view.Peek(path.Dir(name)); {
	case parent == nil:
		return 0, unix.ENOENT
	case !parent.IsDir():
		return 0, unix.ENOTDIR
	}
	mode := fs.FileMode(c.Args[2]).Perm() &^ fs.FileMode(p.mask)
	if err := p.Disk.MkdirAll(name, mode); err != nil {
		return 0, errno(err)
	}
	p.view.SetMode(name, mode)
	return 0, 0
}

func unlinkat(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	name, err := p.path(c, 0, 1, false)
	if err != 0 {
		return 0, err
	}
	directory := c.Args[2]&unix.AT_REMOVEDIR != 0
	switch info := p.view.Peek(name); {
	case info != nil && info.IsDir() && !directory:
		return 0, unix.EISDIR
	case info != nil && !info.IsDir() && directory:
		return 0, unix.ENOTDIR
	}
	return 0, errno(p.Disk.Remove(name))
}

func renameat(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	from, err := p.path(c, 0, 1, false)
	if err != 0 {
		return 0, err
	}
	to, err := p.path(c, 2, 3, false)
	if err != 0 {
		return 0, err
	}
	if c.Number == unix.SYS_RENAMEAT2 && c.Args[4] != 0 {
		return 0, unix.EINVAL
	}
	return 0, errno(p.Disk.Rename(from, to))
}

func truncate(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	name, err := p.path(c.Shift(0).Set(0, cwd), 0, 1, true)
	if err != 0 {
		return 0, err
	}
	f, e := p.Disk.OpenFile(name, unix.O_WRONLY, 0)
	if e != nil {
		return 0, errno(e)
	}
	return 0, errno(errors.Join(f.Truncate(int64(c.Args[1])), f.Close()))
}

func fchmodat(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	name, err := p.path(c, 0, 1, true)
	if err == 0 {
		_, err = p.lookup(name)
	}
	if err == 0 {
		p.view.SetMode(name, fs.FileMode(c.Args[2]))
		p.changed(name, unix.IN_ATTRIB)
	}
	return 0, err
}

func fchmod(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	d, err := p.find(c, 0)
	if err != 0 {
		return 0, err
	}
	if f, ok := d.object.(*regular); ok {
		p.view.SetMode(f.name, fs.FileMode(c.Args[1]))
		p.changed(f.name, unix.IN_ATTRIB)
	}
	return 0, 0
}

func utimensat(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	name, err := p.path(c, 0, 1, c.Args[3]&unix.AT_SYMLINK_NOFOLLOW == 0)
	if err == 0 {
		_, err = p.lookup(name)
	}
	if err != 0 {
		return 0, err
	}
	modified := time.Now()
	if c.Args[2] != 0 {
		times := unsafe.Slice((*unix.Timespec)(c.Pointer(2)), 2)
		if times[1].Nsec == unix.UTIME_OMIT {
			return 0, 0
		}
		if times[1].Nsec != unix.UTIME_NOW {
			modified = time.Unix(times[1].Unix())
		}
	}
	p.view.SetModified(name, modified)
	p.changed(name, unix.IN_ATTRIB)
	return 0, 0
}

// statfs answers statfs and fstatfs. There is one file system.
func statfs(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	const block, endless = 4096, 1 << 40
	capacity, used := p.view.Space()
	capacity = cmp.Or(capacity, endless)
	free := uint64(max(capacity-used, 0) / block)
	put(c, 1, unix.Statfs_t{
		Type: unix.EXT4_SUPER_MAGIC, Bsize: block, Frsize: block, Namelen: 255,
		Blocks: uint64(capacity / block), Bfree: free, Bavail: free, Files: 1 << 20, Ffree: 1 << 20,
	})
	return 0, 0
}

func chdir(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	name, err := p.path(c.Shift(0).Set(0, cwd), 0, 1, true)
	if err != 0 {
		return 0, err
	}
	return 0, p.change(name)
}

func fchdir(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	d, err := p.find(c, 0)
	if err != 0 {
		return 0, err
	}
	at, ok := d.object.(*directory)
	if !ok {
		return 0, unix.ENOTDIR
	}
	return 0, p.change(at.name)
}

// change makes a directory the working directory.
func (p *Process) change(dir string) syscall.Errno {
	info, err := p.Disk.Stat(dir)
	if err != nil {
		return errno(err)
	}
	if !info.IsDir() {
		return unix.ENOTDIR
	}
	p.dir = dir
	return 0
}

func getcwd(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	b := append([]byte(p.dir), 0)
	if uintptr(len(b)) > c.Args[1] {
		return 0, unix.ERANGE
	}
	c.Write(0, b)
	return uintptr(len(b)), 0
}

func umask(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	old := p.mask
	p.mask = uint32(c.Args[0]) & 0o777
	return uintptr(old), 0
}
