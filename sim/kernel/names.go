package kernel

import (
	"cmp"
	"errors"
	"io"
	"io/fs"
	"path"
	"syscall"

	"golang.org/x/sys/unix"

	"tribune/sim/detrt"
	"tribune/sim/simdisk"
)

// errno converts an error of package simdisk to an Errno. io.EOF becomes 0.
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

func openat(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	flags := int(int32(c.Args[2]))
	policy := followUnless(c.Args[2], unix.O_NOFOLLOW)
	switch {
	case flags&unix.O_TMPFILE == unix.O_TMPFILE:
		return 0, p.report(temporaryFiles)
	case flags&unix.O_CREAT == 0:
	case flags&unix.O_DIRECTORY != 0:
		return 0, unix.EINVAL
	case flags&(unix.O_EXCL|unix.O_NOFOLLOW) != 0:
		policy = entry
	default:
		policy = create
	}
	l, err := p.locate(c, 0, 1, policy)
	if policy == entry && err == unix.ENOENT && p.syntheticFile(c.Text(1)) != nil { // its directory is not on the disk
		l, err = location{name: c.Text(1)}, 0
	}
	switch {
	case err != 0:
		return 0, err
	case policy == entry && l.slash && !l.isDotOrRoot():
		return 0, unix.EISDIR
	}
	switch o := p.syntheticFile(l.name).(type) {
	case nil:
	case *regularFile: // /dev/stdout or /dev/stderr leads to the file to which the program has redirected it
		name, named := o.file.Path()
		if !named {
			return 0, unix.ENOENT
		}
		l.name = name
	default:
		return p.openSynthetic(o, flags)
	}
	old, _ := p.view.Open(l.name) // if this fails, Disk.Open below creates the file or reports the error
	if err := p.permitOpen(l.name, old, flags); err != 0 {
		return 0, err
	}
	if old != nil {
		switch info := statOf(old); {
		case !info.isDir() && flags&unix.O_DIRECTORY != 0:
			return 0, unix.ENOTDIR
		case info.isDir() && flags&(unix.O_ACCMODE|unix.O_CREAT|unix.O_TRUNC) == unix.O_RDONLY:
			return p.add(&directory{file: old}, flags), 0
		}
	}
	f, e := p.Disk.Open(l.name, flags)
	if e != nil {
		return 0, errno(e)
	}
	if old == nil {
		f.SetMode(fileMode(c.Args[3] &^ uintptr(p.umask)))
	}
	return p.add(&regularFile{file: f, inode: statOf(f).inode, flags: flags, syncErrors: &p.syncErrors}, flags), 0
}

func (p *Process) openSynthetic(o object, flags int) (uintptr, syscall.Errno) {
	_, readOnly := o.(*staticFile)
	switch {
	case flags&(unix.O_CREAT|unix.O_EXCL) == unix.O_CREAT|unix.O_EXCL:
		return 0, unix.EEXIST
	case flags&unix.O_DIRECTORY != 0:
		return 0, unix.ENOTDIR
	case readOnly && flags&(unix.O_ACCMODE|unix.O_TRUNC) != unix.O_RDONLY:
		return 0, unix.EACCES
	}
	switch o := o.(type) {
	case *pipeEnd: // a redirected /dev/stdout or /dev/stderr; the pipe stays open until both descriptions are closed
		if o.isWriteEnd {
			o.writers++
		} else {
			o.readers++
		}
	case waiter: // such as a socket, which cannot be opened by a name
		return 0, unix.ENXIO
	}
	return p.add(o, flags), 0
}

// resolveNew resolves the name of a new entry. Only a directory's name may end with a slash.
func (p *Process) resolveNew(c detrt.Call, dir, name int, isDir bool) (string, syscall.Errno) {
	l, err := p.locate(c, dir, name, entry)
	if err != 0 {
		return "", err
	}
	switch _, err := p.peek(l.name); {
	case err == 0:
		return "", unix.EEXIST
	case err != unix.ENOENT || l.slash && !isDir || path.Dir(l.name) == removedDir:
		return "", err
	}
	return l.name, p.permitEntry(l.name)
}

func linkat(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	if c.Args[4]&unix.AT_EMPTY_PATH != 0 {
		return 0, unix.ENOENT // it needs CAP_DAC_READ_SEARCH
	}
	from, err := p.locate(c, 0, 1, followUnless(^c.Args[4], unix.AT_SYMLINK_FOLLOW))
	if err == 0 {
		_, err = p.peek(from.name)
	}
	if err != 0 {
		return 0, err
	}
	to, err := p.resolveNew(c, 2, 3, false)
	if err != 0 {
		return 0, err
	}
	return 0, errno(p.Disk.Make(to, simdisk.HardLink(from.name)))
}

func symlinkat(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	target := c.Text(0)
	switch {
	case target == "":
		return 0, unix.ENOENT
	case len(target) >= unix.PathMax:
		return 0, unix.ENAMETOOLONG
	}
	name, err := p.resolveNew(c, 1, 2, false)
	if err != 0 {
		return 0, err
	}
	return 0, errno(p.Disk.Make(name, simdisk.Symlink(target)))
}

// readlinkat also handles /proc/self/exe, the link to the program's executable.
func readlinkat(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	if int32(c.Args[3]) <= 0 {
		return 0, unix.EINVAL
	}
	l, err := p.locate(c, 0, 1, noFollow)
	if err != 0 {
		return 0, err
	}
	target := p.view.Readlink(l.name)
	if l.name == "/proc/self/exe" {
		p.provideDir(path.Dir(p.program)) // for a process without a call of Enter
		target = p.program
	}
	if target == "" {
		_, _, err := p.lookup(l.name)
		return 0, cmp.Or(err, unix.EINVAL)
	}
	b := []byte(target)
	b = b[:min(uintptr(len(b)), c.Args[3])]
	c.Write(2, b)
	return uintptr(len(b)), 0
}

func mkdirat(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	name, err := p.resolveNew(c, 0, 1, true)
	if err != 0 {
		return 0, err
	}
	mode := fileMode(c.Args[2] &^ uintptr(p.umask|unix.S_ISUID|unix.S_ISGID))
	if err := p.Disk.MkdirAll(name, mode); err != nil {
		return 0, errno(err)
	}
	p.view.SetMode(name, mode)
	return 0, 0
}

func unlinkat(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	l, err := p.locate(c, 0, 1, entry)
	if err != 0 {
		return 0, err
	}
	rmdir := c.Args[2]&unix.AT_REMOVEDIR != 0
	switch info, err := p.peek(l.name); {
	case err != 0: // Disk.Remove below returns this error
	case rmdir && l.last == ".":
		return 0, unix.EINVAL
	case rmdir && l.last == "..":
		return 0, unix.ENOTEMPTY
	case rmdir && l.name == "/":
		return 0, unix.EBUSY
	case p.permitEntry(l.name) != 0:
		return 0, unix.EACCES
	case info.isDir() && !rmdir:
		return 0, unix.EISDIR
	case !info.isDir() && (rmdir || l.slash):
		return 0, unix.ENOTDIR
	}
	return 0, errno(p.Disk.Remove(l.name))
}

// renameat handles renameat and renameat2.
func renameat(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	if c.Number == unix.SYS_RENAMEAT {
		c = c.Set(4, 0)
	}
	noReplace := c.Args[4]&unix.RENAME_NOREPLACE != 0
	if c.Args[4]&^unix.RENAME_NOREPLACE != 0 {
		return 0, p.reportVariant(renameModes, "flags %#x", c.Args[4])
	}
	from, err := p.locate(c, 0, 1, entry)
	if err != 0 {
		return 0, err
	}
	to, err := p.locate(c, 2, 3, entry)
	if err != 0 {
		return 0, err
	}
	info, fromErr := p.peek(from.name)
	switch _, toErr := p.peek(to.name); {
	case from.isDotOrRoot(), to.isDotOrRoot() && !noReplace:
		return 0, unix.EBUSY
	case to.isDotOrRoot():
		return 0, unix.EEXIST
	case fromErr != 0:
		return 0, fromErr
	case toErr != 0 && toErr != unix.ENOENT, path.Dir(to.name) == removedDir:
		return 0, toErr
	case toErr == 0 && noReplace:
		return 0, unix.EEXIST
	case !info.isDir() && (from.slash || to.slash):
		return 0, unix.ENOTDIR
	case p.permitEntry(from.name) != 0 || p.permitEntry(to.name) != 0:
		return 0, unix.EACCES
	}
	return 0, errno(p.Disk.Move(from.name, to.name))
}

func truncate(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	size := int64(c.Args[1])
	if size < 0 {
		return 0, unix.EINVAL
	}
	l, err := p.locate(inCwd(c), 0, 1, follow)
	if err != 0 {
		return 0, err
	}
	if info, err := p.peek(l.name); err == 0 && p.permit(info, accessWrite) != 0 {
		return 0, unix.EACCES
	}
	f, e := p.Disk.Open(l.name, unix.O_WRONLY)
	if e != nil {
		return 0, errno(e)
	}
	return 0, errno(errors.Join(f.Truncate(size), f.Close()))
}

func chdir(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	return 0, p.setCwd(p.lookupAt(inCwd(c), 0))
}

func fchdir(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	return 0, p.setCwd(p.lookupDescriptor(c))
}

// setCwd makes the result of a lookup the working directory.
func (p *Process) setCwd(info fileStat, dir *simdisk.File, err syscall.Errno) syscall.Errno {
	switch {
	case err != 0:
		return err
	case !info.isDir():
		return unix.ENOTDIR
	}
	p.dir = dir
	return 0
}

func getcwd(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	name, hasPath := p.dir.Path()
	if !hasPath {
		return 0, unix.ENOENT
	}
	b := append([]byte(name), 0)
	if uintptr(len(b)) > c.Args[1] {
		return 0, unix.ERANGE
	}
	c.Write(0, b)
	return uintptr(len(b)), 0
}

func umask(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	old := p.umask
	p.umask = uint32(c.Args[0]) & 0o777
	return uintptr(old), 0
}
