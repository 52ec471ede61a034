package kernel

import (
	"path"
	"slices"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"tribune/sim/detrt"
	"tribune/sim/simdisk"
)

// cwd is AT_FDCWD as the argument of a system call.
const cwd = ^uintptr(-unix.AT_FDCWD - 1)

// removedDir is a placeholder for the path of a removed directory. It contains a NUL byte, so no lookup below it
// succeeds.
const removedDir = "/\x00"

// followPolicy specifies how to resolve the last component of a path, see path_resolution(7).
type followPolicy uint8

const (
	follow   followPolicy = iota // follow a symbolic link
	noFollow                     // follow a symbolic link only if the path ends with a slash
	create                       // follow a symbolic link, and reject a slash at the end
	entry                        // never follow: the call operates on the directory entry itself
)

// followUnless returns noFollow if bit is set in flags, and follow otherwise.
func followUnless(flags, bit uintptr) followPolicy {
	if flags&bit != 0 {
		return noFollow
	}
	return follow
}

// location is a resolved path.
type location struct {
	name  string // absolute, and without symbolic links before the last component
	last  string // the last component resolved, which may be "." or ".."; empty for the path "/"
	slash bool   // the path, or the target of a final symbolic link that was followed, ends with a slash
}

// isDotOrRoot reports whether the path is "/" or ends in "." or "..", so that its last component is not an
// ordinary entry.
func (l location) isDotOrRoot() bool { return l.last == "." || l.last == ".." || l.last == "" }

// locate resolves the path in c.Args[name], relative to the directory descriptor in c.Args[dir].
func (p *Process) locate(c detrt.Call, dir, name int, policy followPolicy) (location, syscall.Errno) {
	text := c.Text(name)
	if text == "" {
		return location{}, unix.ENOENT
	}
	if path.IsAbs(text) || int32(c.Args[dir]) == unix.AT_FDCWD {
		return p.resolve(p.dir, text, policy)
	}
	d, err := p.find(c, dir)
	if err != 0 {
		return location{}, err
	}
	if base, ok := d.object.(*directory); ok {
		return p.resolve(base.file, text, policy)
	}
	return location{}, unix.ENOTDIR
}

// resolve resolves name relative to the directory base. The result need not exist, unless the path requires a
// directory, as "a/." does. A missing parent directory is usually left for the later disk operation to report (but not
// if policy is entry), which lets synthetic files such as /etc/hosts exist without their directories.
func (p *Process) resolve(base *simdisk.File, name string, policy followPolicy) (location, syscall.Errno) {
	const maxLinks = 40
	if len(name) >= unix.PathMax {
		return location{}, unix.ENAMETOOLONG
	}
	l := location{name: "/", slash: strings.HasSuffix(name, "/")}
	if !path.IsAbs(name) {
		var hasPath bool
		if l.name, hasPath = base.Path(); !hasPath {
			l.name = removedDir
		}
	}
	symlinks := p.view.Symlinks()
	for components, links := split(name), 0; len(components) > 0; {
		l.last, components = components[0], components[1:]
		final := len(components) == 0
		if err := p.permitInDirectory(l.name, accessExecute); err != 0 {
			return l, err
		}
		if l.isDotOrRoot() || final && (policy == entry || policy == create && l.slash) && l.name != removedDir {
			if err := p.checkDirectory(l.name); err != 0 {
				return l, err
			}
		}
		if final && policy == create && l.slash && !l.isDotOrRoot() {
			return l, unix.EISDIR
		}
		next, target := path.Join(l.name, l.last), ""
		if symlinks && (!final || policy == follow || policy == create || policy == noFollow && l.slash) {
			target = p.view.Readlink(next)
		}
		if target == "" {
			l.name = next
			continue
		}
		if links++; links > maxLinks {
			return l, unix.ELOOP
		}
		if path.IsAbs(target) {
			l.name = "/"
		}
		l.slash = l.slash || final && strings.HasSuffix(target, "/")
		components = slices.Concat(split(target), components)
	}
	p.reportMissing(l.name)
	if l.slash && policy != entry {
		return l, p.checkDirectory(l.name)
	}
	return l, 0
}

func split(name string) []string {
	return strings.FieldsFunc(name, func(r rune) bool { return r == '/' })
}

// checkDirectory returns ENOTDIR or the lookup error, unless name is a directory.
func (p *Process) checkDirectory(name string) syscall.Errno {
	info, err := p.peek(name)
	if err == 0 && !info.isDir() {
		return unix.ENOTDIR
	}
	return err
}

// peek returns the metadata of a name on the disk. Unlike lookup it is not a disk operation, so faults do not
// affect it.
func (p *Process) peek(name string) (fileStat, syscall.Errno) {
	f, err := p.view.Open(name)
	if err != nil {
		return fileStat{}, errno(err)
	}
	return statOf(f), 0
}

// lookup returns the metadata of a name, and its file if that is on the disk.
func (p *Process) lookup(name string) (fileStat, *simdisk.File, syscall.Errno) {
	if o := p.syntheticFile(name); o != nil {
		return o.stat(), nil, 0
	}
	if _, err := p.Disk.Stat(name); err != nil {
		return fileStat{}, nil, errno(err)
	}
	f, err := p.view.Open(name)
	if err != nil {
		return fileStat{}, nil, errno(err)
	}
	return statOf(f), f, 0
}

// lookupAt is lookup for a call with a directory and a name as its first arguments, and the flags AT_EMPTY_PATH and
// AT_SYMLINK_NOFOLLOW.
func (p *Process) lookupAt(c detrt.Call, flags uintptr) (fileStat, *simdisk.File, syscall.Errno) {
	if flags&unix.AT_EMPTY_PATH != 0 && c.Text(1) == "" {
		if int32(c.Args[0]) == unix.AT_FDCWD {
			return statOf(p.dir), p.dir, 0
		}
		return p.lookupDescriptor(c)
	}
	l, err := p.locate(c, 0, 1, followUnless(flags, unix.AT_SYMLINK_NOFOLLOW))
	if err != 0 {
		return fileStat{}, nil, err
	}
	return p.lookup(l.name)
}

// lookupDescriptor is lookup for a call with a descriptor as its first argument.
func (p *Process) lookupDescriptor(c detrt.Call) (fileStat, *simdisk.File, syscall.Errno) {
	d, err := p.find(c, 0)
	if err != 0 {
		return fileStat{}, nil, err
	}
	switch o := d.object.(type) {
	case *regularFile:
		return o.stat(), o.file, 0
	case *directory:
		return o.stat(), o.file, 0
	}
	return d.stat(), nil, 0
}

// inCwd converts a call with a name as its first argument to one with a directory and a name.
func inCwd(c detrt.Call) detrt.Call { return c.Shift(0).Set(0, cwd) }
