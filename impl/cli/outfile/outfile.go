// Package outfile finds out what the name of an output file stands for. A command that replaces, rotates or removes its
// file must not do that to a link, a pipe or a device: as root, it would replace /dev/stdout for the whole machine.
package outfile

import (
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
)

// A Target is the place to which a name leads.
type Target struct {
	// Path is the end of the name's symbolic links. It need not exist.
	Path string
	// IsStream is set for a pipe, a device or an open descriptor such as /dev/stdout, which must be written in place.
	IsStream bool
	// IsForeign is set if Path is a link that belongs neither to the caller nor to root. Such a link is not followed, since
	// its owner could choose which file is overwritten. It is also set for another user's file in a directory that all may
	// write, such as /tmp.
	IsForeign bool
}

// maxLinks is Linux's limit.
const maxLinks = 40

// Resolve returns the target of a name.
func Resolve(name string) (Target, error) {
	path := name
	for range maxLinks {
		info, err := os.Lstat(path)
		dir := realDir(path)
		switch {
		case listsDescriptors(dir):
			// Its link may name a regular file, but the descriptor would not lead to a new file of that name.
			return Target{Path: path, IsStream: true}, nil
		case err != nil:
			return Target{Path: path}, nil // if it cannot be created, the attempt has the better error
		}
		foreign := isForeign(info, dir)
		if foreign || info.Mode()&fs.ModeSymlink == 0 {
			const streams = fs.ModeNamedPipe | fs.ModeDevice | fs.ModeSocket
			return Target{Path: path, IsStream: info.Mode()&streams != 0, IsForeign: foreign}, nil
		}
		next, err := os.Readlink(path)
		if err != nil {
			return Target{}, err
		}
		if !filepath.IsAbs(next) {
			next = dir + string(filepath.Separator) + next
		}
		path = filepath.Join(realDir(next), filepath.Base(next))
	}
	return Target{}, &fs.PathError{Op: "open", Path: name, Err: syscall.ELOOP}
}

// realDir returns the directory of path, without links if it exists.
func realDir(path string) string {
	dir, _ := filepath.Split(path) // filepath.Dir would take "link/.." for "."
	if resolved, err := filepath.EvalSymlinks(dir + "."); err == nil {
		return resolved
	}
	return filepath.Dir(path)
}

// listsDescriptors reports whether the entries of dir are the open files of a process.
func listsDescriptors(dir string) bool {
	if absolute, err := filepath.Abs(dir); err == nil {
		dir = absolute
	}
	inProc := strings.HasPrefix(dir, "/proc/") && filepath.Base(dir) == "fd"
	return inProc || dir == "/dev/fd"
}

// Is reports whether w is a file that writes to t.
func (t Target) Is(w io.Writer) bool {
	file, ok := w.(*os.File)
	if !ok {
		return false
	}
	opened, err := file.Stat()
	if err != nil {
		return false
	}
	named, err := os.Stat(t.Path)
	return err == nil && os.SameFile(opened, named)
}

// Open opens the target for writing in place, with further flags of os.OpenFile. It replaces a foreign link by a new file,
// and follows no link that has taken a file's place since Resolve.
func (t Target) Open(flag int, perm fs.FileMode) (*os.File, error) {
	flag |= os.O_WRONLY | os.O_CREATE
	if t.IsStream {
		return os.OpenFile(t.Path, flag, perm) // a descriptor is a link
	}
	if t.IsForeign && isLink(t.Path) {
		if err := os.Remove(t.Path); err != nil {
			return nil, fmt.Errorf("another user's symbolic link is not followed, so name its target instead: %w", err)
		}
	}
	return os.OpenFile(t.Path, flag|noFollow, perm)
}

func isLink(path string) bool {
	info, err := os.Lstat(path)
	return err == nil && info.Mode()&fs.ModeSymlink != 0
}

// OpenStream opens a stream, and keeps what it has already received. If one of the inherited writers leads there,
// OpenStream uses that: a new descriptor would have its own offset, and a socket cannot be opened by name.
func (t Target) OpenStream(inherited ...io.Writer) (io.WriteCloser, error) {
	for _, w := range inherited {
		if t.Is(w) {
			return keptOpen{w}, nil
		}
	}
	flag := os.O_WRONLY
	if info, err := os.Stat(t.Path); err == nil && info.Mode().IsRegular() {
		flag |= os.O_APPEND
	}
	return os.OpenFile(t.Path, flag, 0)
}

type keptOpen struct{ io.Writer }

func (keptOpen) Close() error { return nil }
