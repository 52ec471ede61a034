package kernel

import (
	"path"
	"syscall"

	"golang.org/x/sys/unix"

	"tribune/sim/simdisk"
)

// permit returns EACCES if the machine is strict and the owner of a file lacks one of the rights in access, such as
// accessRead. The process owns all files.
func (p *Process) permit(info fileStat, access uint32) syscall.Errno {
	const ownerShift = 6
	if p.Strict && info.mode>>ownerShift&access != access {
		return unix.EACCES
	}
	return 0
}

// permitInDirectory is permit for a name, if that is a directory. Other errors are left to the caller's operation.
func (p *Process) permitInDirectory(dir string, access uint32) syscall.Errno {
	if !p.Strict {
		return 0
	}
	if info, err := p.peek(dir); err == 0 && info.isDir() {
		return p.permit(info, access)
	}
	return 0
}

// permitEntry checks that the process may create or remove a name.
func (p *Process) permitEntry(name string) syscall.Errno {
	return p.permitInDirectory(path.Dir(name), accessWrite)
}

// permitOpen checks that the process may open a name with flags. old is its file, or nil if there is none.
func (p *Process) permitOpen(name string, old *simdisk.File, flags int) syscall.Errno {
	const exclusive = unix.O_CREAT | unix.O_EXCL
	switch {
	case old == nil && flags&unix.O_CREAT != 0:
		return p.permitEntry(name)
	case !p.Strict || old == nil || flags&exclusive == exclusive:
		return 0
	}
	var access uint32
	if flags&unix.O_ACCMODE != unix.O_WRONLY {
		access = accessRead
	}
	if flags&(unix.O_ACCMODE|unix.O_TRUNC) != unix.O_RDONLY {
		access |= accessWrite
	}
	return p.permit(statOf(old), access)
}
