package hosttest_test

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
	"syscall"
	"testing"

	"tribune/impl/host"
	"tribune/impl/host/hosttest"
)

// transcript is a list of operations on a file system with their results. File systems behave alike if
// their transcripts are equal.
type transcript struct {
	*testing.T
	host.FS
	dir   string
	lines []string
}

func (s *transcript) fullPath(name string) string { return path.Join(s.dir, name) }

// add adds a line: an operation with its result.
func (s *transcript) add(op string, result any) {
	if err, ok := result.(error); ok || result == nil {
		result = errorKind(err)
	}
	s.lines = append(s.lines, fmt.Sprintf("%s: %v", op, result))
}

// errorKind names the errno or sentinel error that err matches. It returns "done" for nil,
// and the message of any other error.
func errorKind(err error) string {
	for _, k := range []struct {
		target error
		name   string
	}{
		{syscall.ENOTEMPTY, "not empty"}, {syscall.EISDIR, "is a directory"}, {syscall.ENOTDIR, "not a directory"},
		{syscall.EBADF, "bad file descriptor"}, {syscall.EINVAL, "invalid"}, {syscall.EWOULDBLOCK, "would block"},
		{fs.ErrNotExist, "does not exist"}, {fs.ErrExist, "exists"}, {fs.ErrClosed, "closed"}, {io.EOF, "end of file"},
	} {
		if errors.Is(err, k.target) {
			return k.name
		}
	}
	if err == nil {
		return "done"
	}
	return err.Error()
}

func (s *transcript) open(name string, flag int) host.File {
	s.Helper()
	f, err := s.OpenFile(s.fullPath(name), flag, 0o600)
	if err != nil {
		s.Fatal(err)
	}
	return f
}

// recordOpen records the result of opening a file.
func (s *transcript) recordOpen(op, name string, flag int) {
	f, err := s.OpenFile(s.fullPath(name), flag, 0o600)
	if err == nil {
		err = f.Close()
	}
	s.add(op, err)
}

// write creates a file.
func (s *transcript) write(name, content string) {
	s.Helper()
	f := s.open(name, os.O_WRONLY|os.O_CREATE|os.O_TRUNC)
	_, err := io.WriteString(f, content)
	if err := errors.Join(err, f.Sync(), f.Close()); err != nil {
		s.Fatal(err)
	}
}

// mkdir creates a directory.
func (s *transcript) mkdir(name string) {
	s.Helper()
	if err := s.MkdirAll(s.fullPath(name), 0o700); err != nil {
		s.Fatal(err)
	}
}

// recordContent records the content of a file.
func (s *transcript) recordContent(name string) {
	b, err := host.ReadFile(s.FS, s.fullPath(name))
	if err != nil {
		s.add(name, err)
		return
	}
	s.add(name, fmt.Sprintf("%q", b))
}

// recordEntries records the entries of a directory.
func (s *transcript) recordEntries(name string) {
	entries, err := s.ReadDir(s.fullPath(name))
	if err != nil {
		s.add("list "+name, err)
		return
	}
	names := []string{}
	for _, e := range entries {
		if e.IsDir() {
			names = append(names, e.Name()+"/")
		} else {
			names = append(names, e.Name())
		}
	}
	s.add("list "+name, names)
}

// recordIO records the result of a read or write.
func (s *transcript) recordIO(op string, n int, err error) {
	s.add(op, fmt.Sprintf("%d, %s", n, errorKind(err)))
}

var parityTests = []struct {
	name string
	run  func(s *transcript)
	want string
}{
	{"opening", func(s *transcript) {
		s.recordOpen("open a missing file", "f", os.O_RDWR)
		s.recordOpen("create", "f", os.O_RDWR|os.O_CREATE|os.O_EXCL)
		s.recordOpen("create it again", "f", os.O_RDWR|os.O_CREATE|os.O_EXCL)
		s.recordOpen("open it", "f", os.O_RDWR|os.O_CREATE)
		s.recordOpen("create without its directory", "none/f", os.O_RDWR|os.O_CREATE)
		s.recordOpen("create below a file", "f/g", os.O_RDWR|os.O_CREATE)
		s.recordOpen("open below a file", "f/g", os.O_RDONLY)
		s.recordOpen("open a directory for reading", ".", os.O_RDONLY)
		s.recordOpen("open a directory for writing", ".", os.O_RDWR)
		s.recordEntries(".")
	}, `
open a missing file: does not exist
create: done
create it again: exists
open it: done
create without its directory: does not exist
create below a file: not a directory
open below a file: not a directory
open a directory for reading: done
open a directory for writing: is a directory
list .: [f]`},

	{"reading and writing", func(s *transcript) {
		f := s.open("f", os.O_RDWR|os.O_CREATE)
		b := make([]byte, 4)
		do := func(op string, n int, err error) { s.recordIO(op, n, err) }
		n, err := f.Read(b)
		do("read an empty file", n, err)
		n, err = f.WriteAt([]byte("world"), 6)
		do("write past the end", n, err)
		n, err = f.Write([]byte("hello"))
		do("write at the offset", n, err)
		s.recordContent("f")
		n, err = f.ReadAt(b, 8)
		do("read across the end", n, err)
		n, err = f.ReadAt(b, 20)
		do("read past the end", n, err)
		n, err = f.ReadAt(b, -1)
		s.add("read at a negative offset fails", n == 0 && err != nil)
		off, err := f.Seek(-3, io.SeekEnd)
		do("seek from the end", int(off), err)
		n, err = f.Read(b)
		do("read the rest", n, err)
		n, err = f.Read(b)
		do("read again", n, err)
		_, err = f.Seek(-1, io.SeekStart)
		s.add("seek before the beginning", err)
		off, err = f.Seek(-2, io.SeekCurrent)
		do("seek from the offset", int(off), err)
		s.add("truncate", f.Truncate(3))
		s.add("extend", f.Truncate(5))
		s.add("truncate to a negative size", f.Truncate(-1))
		s.recordContent("f")
		info, err := f.Stat()
		s.add("stat", fmt.Sprintf("%s %d %t %v %s %t", info.Name(), info.Size(), info.IsDir(), info.Mode(),
			errorKind(err), f.Name() == s.fullPath("f")))
		s.add("close", errors.Join(f.Sync(), f.Close()))
		n, err = f.Read(b)
		do("read a closed file", n, err)
		n, err = f.Write(b)
		do("write a closed file", n, err)
		s.add("sync a closed file", f.Sync())
		s.add("close it again", f.Close())
	}, `
read an empty file: 0, end of file
write past the end: 5, done
write at the offset: 5, done
f: "hello\x00world"
read across the end: 3, end of file
read past the end: 0, end of file
read at a negative offset fails: true
seek from the end: 8, done
read the rest: 3, done
read again: 0, end of file
seek before the beginning: invalid
seek from the offset: 9, done
truncate: done
extend: done
truncate to a negative size: invalid
f: "hel\x00\x00"
stat: f 5 false -rw------- done true
close: done
read a closed file: 0, closed
write a closed file: 0, closed
sync a closed file: closed
close it again: closed`},

	{"access mode of a file", func(s *transcript) {
		s.write("f", "old")
		b := make([]byte, 3)
		f := s.open("f", os.O_RDONLY)
		n, err := f.Write(b)
		s.recordIO("write", n, err)
		n, err = f.WriteAt(b, 0)
		s.recordIO("WriteAt", n, err)
		s.add("truncate", f.Truncate(0))
		s.add("close", f.Close())
		f = s.open("f", os.O_WRONLY)
		n, err = f.Read(b)
		s.recordIO("read", n, err)
		n, err = f.ReadAt(b, 0)
		s.recordIO("ReadAt", n, err)
		s.add("close", f.Close())
		f = s.open("f", os.O_WRONLY|os.O_APPEND)
		n, err = f.Write([]byte(" and new"))
		s.recordIO("append", n, err)
		_, err = f.WriteAt(b, 0)
		s.add("WriteAt in append mode fails", err != nil)
		s.add("close", f.Close())
		s.recordContent("f")
		s.recordOpen("open with O_TRUNC", "f", os.O_RDWR|os.O_TRUNC)
		s.recordContent("f")
	}, `
write: 0, bad file descriptor
WriteAt: 0, bad file descriptor
truncate: invalid
close: done
read: 0, bad file descriptor
ReadAt: 0, bad file descriptor
close: done
append: 8, done
WriteAt in append mode fails: true
close: done
f: "old and new"
open with O_TRUNC: done
f: ""`},

	{"directories", func(s *transcript) {
		s.add("make", s.MkdirAll(s.fullPath("a/b"), 0o700))
		s.add("make again", s.MkdirAll(s.fullPath("a/b"), 0o700))
		s.write("a/f", "x")
		s.add("make at the name of a file", s.MkdirAll(s.fullPath("a/f"), 0o700))
		s.add("make below a file", s.MkdirAll(s.fullPath("a/f/g"), 0o700))
		s.write("a/e", "")
		s.write("a/b/deep", "")
		s.recordEntries("a")
		s.recordEntries("none")
		s.recordEntries("a/f")
		s.add("sync", s.SyncDir(s.fullPath("a")))
		s.add("sync a missing directory", s.SyncDir(s.fullPath("none")))
		s.recordContent("a")
		info, err := s.Stat(s.fullPath("a"))
		s.add("stat", fmt.Sprintf("%s %t %v %s", info.Name(), info.IsDir(), info.Mode(), errorKind(err)))
		_, err = s.Stat(s.fullPath("none"))
		s.add("stat a missing file", err)
		_, err = s.Stat(s.fullPath("a/f/g"))
		s.add("stat a path below a file", err)
	}, `
make: done
make again: done
make at the name of a file: not a directory
make below a file: not a directory
list a: [b/ e f]
list none: does not exist
list a/f: not a directory
sync: done
sync a missing directory: does not exist
a: is a directory
stat: a true drwx------ done
stat a missing file: does not exist
stat a path below a file: not a directory`},

	{"removing", func(s *transcript) {
		s.mkdir("a/b")
		s.write("a/f", "")
		s.add("a missing file", s.Remove(s.fullPath("none")))
		s.add("a directory that is not empty", s.Remove(s.fullPath("a")))
		s.add("a file", s.Remove(s.fullPath("a/f")))
		s.add("an empty directory", s.Remove(s.fullPath("a/b")))
		s.recordEntries("a")
		s.mkdir("a/b/c")
		s.add("a tree", s.RemoveAll(s.fullPath("a")))
		s.add("a missing tree", s.RemoveAll(s.fullPath("a")))
		s.recordEntries(".")
		s.write("open", "still there")
		f := s.open("open", os.O_RDONLY)
		s.add("an open file", s.Remove(s.fullPath("open")))
		b, err := io.ReadAll(f)
		s.add("read the removed file", fmt.Sprintf("%q %s", b, errorKind(err)))
		s.add("close", f.Close())
	}, `
a missing file: does not exist
a directory that is not empty: not empty
a file: done
an empty directory: done
list a: []
a tree: done
a missing tree: done
list .: []
an open file: done
read the removed file: "still there" done
close: done`},

	{"renaming", func(s *transcript) {
		s.write("f", "new")
		s.write("g", "old")
		s.mkdir("d/in")
		s.add("a missing file", s.Rename(s.fullPath("none"), s.fullPath("h")))
		s.add("into a missing directory", s.Rename(s.fullPath("f"), s.fullPath("none/f")))
		s.add("over a directory", s.Rename(s.fullPath("f"), s.fullPath("d")))
		old := s.open("g", os.O_RDONLY)
		s.add("over a file", s.Rename(s.fullPath("f"), s.fullPath("g")))
		b, err := io.ReadAll(old)
		s.add("read the replaced file", fmt.Sprintf("%q %s", b, errorKind(errors.Join(err, old.Close()))))
		s.recordContent("f")
		s.recordContent("g")
		s.add("to itself", s.Rename(s.fullPath("g"), s.fullPath("g")))
		s.recordContent("g")
		s.recordEntries(".")
	}, `
a missing file: does not exist
into a missing directory: does not exist
over a directory: exists
over a file: done
read the replaced file: "old" done
f: does not exist
g: "new"
to itself: done
g: "new"
list .: [d/ g]`},

	{"locks", func(s *transcript) {
		_, err := s.Lock(s.fullPath("none/lock"))
		s.add("without its directory", err)
		held, err := s.Lock(s.fullPath("lock"))
		s.add("take", err)
		_, err = s.Lock(s.fullPath("lock"))
		s.add("take it again", err)
		other, err := s.Lock(s.fullPath("other"))
		s.add("take another", err)
		s.add("release both", errors.Join(held.Close(), other.Close()))
		s.recordEntries(".")
		held, err = s.Lock(s.fullPath("lock"))
		s.add("take a released lock", err)
		s.add("release", held.Close())
		s.add("release again", held.Close())
	}, `
without its directory: does not exist
take: done
take it again: would block
take another: done
release both: done
list .: [lock other]
take a released lock: done
release: done
release again: closed`},
}

func TestDiskMatchesRealFileSystem(t *testing.T) {
	for _, c := range parityTests {
		for _, fsys := range []host.FS{host.Real().FS(), hosttest.NewDisk()} {
			t.Run(fmt.Sprintf("%s/%T", c.name, fsys), func(t *testing.T) {
				s := &transcript{T: t, FS: fsys, dir: t.TempDir()}
				if err := fsys.MkdirAll(s.dir, 0o700); err != nil {
					t.Fatal(err)
				}
				c.run(s)
				want := strings.Split(strings.TrimSpace(c.want), "\n")
				for i := range max(len(want), len(s.lines)) {
					got := slices.Concat(s.lines, make([]string, len(want)))[i]
					wantLine := slices.Concat(want, make([]string, len(s.lines)))[i]
					if got != wantLine {
						t.Errorf("line %d = %q, want %q", i+1, got, wantLine)
					}
				}
			})
		}
	}
}

func TestMakeDirSurvivesPowerFailure(t *testing.T) {
	withPowerFailures(t,
		func(d *hosttest.Disk) error { return host.MakeDir(d, "/parent", 0o700) },
		func(d *hosttest.Disk) error { return host.MakeDir(d, "/parent/a/b", 0o700) },
		func(d *hosttest.Disk, succeeded bool) {
			if _, err := d.Stat("/parent/a/b"); succeeded && err != nil {
				t.Fatalf("Stat() after a completed MakeDir() and a power failure = %v, want nil", err)
			}
			if err := host.MakeDir(d, "/parent/a/b", 0o700); err != nil {
				t.Fatalf("MakeDir() after the power failure = %v, want nil", err)
			}
		})
}
