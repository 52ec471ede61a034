package simdisk_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"pgregory.net/rapid"

	"tribune/impl/host"
)

// errorClass returns the part of an error that programs may depend on.
func errorClass(err error) string {
	for _, known := range []error{
		io.EOF, fs.ErrClosed, fs.ErrNotExist, fs.ErrExist, syscall.ENOTDIR, syscall.EISDIR, syscall.EBADF, syscall.EINVAL,
	} {
		if errors.Is(err, known) {
			return known.Error()
		}
	}
	if err != nil {
		return "some error"
	}
	return "no error"
}

// testFS is the real or the simulated file system, with its open files.
type testFS struct {
	fs   host.FS
	root string
	open []host.File
}

func (s *testFS) fullPath(name string) string { return path.Join(s.root, name) }

// call is an operation with its arguments. Both file systems run the same calls.
type call struct {
	op, name, newName string
	flag, handle      int
	offset            int64
	data              []byte
}

func genCall(t *rapid.T) call {
	names := rapid.SampledFrom([]string{"f", "g", "a", "a/f", "a/g", "a/b", "a/b/f", "no/f", "f/g"})
	access := rapid.SampledFrom([]int{os.O_RDONLY, os.O_WRONLY, os.O_RDWR, os.O_RDWR, os.O_RDWR}).Draw(t, "access")
	flag := access
	for _, bit := range []int{os.O_CREATE, os.O_EXCL, os.O_APPEND} {
		if rapid.Bool().Draw(t, "bit") && (bit == os.O_CREATE || access != os.O_RDONLY) {
			flag |= bit
		}
	}
	if flag&os.O_CREATE == 0 {
		flag &^= os.O_EXCL // POSIX leaves its meaning undefined
	}
	if access == os.O_RDWR && rapid.Bool().Draw(t, "trunc") {
		flag |= os.O_TRUNC
	}
	return call{
		op: rapid.SampledFrom([]string{
			"open", "open", "open", "read", "write", "write", "readat", "writeat", "seek", "truncate", "fstat", "close",
			"mkdir", "list", "stat", "rename", "rename", "remove", "removeall",
		}).Draw(t, "op"),
		name: names.Draw(t, "name"), newName: names.Draw(t, "other"), flag: flag,
		handle: rapid.IntRange(0, 3).Draw(t, "handle"), offset: rapid.Int64Range(-1, 9000).Draw(t, "at"),
		data: rapid.SliceOfN(rapid.Byte(), 1, 50).Draw(t, "data"),
	}
}

// do runs a call and returns its result as text.
func (s *testFS) do(c call) string {
	switch c.op {
	case "open":
		if info, err := s.fs.Stat(s.fullPath(c.name)); err == nil && info.IsDir() {
			return "a directory" // Disk.OpenFile refuses directories, unlike os.OpenFile
		}
		f, err := s.fs.OpenFile(s.fullPath(c.name), c.flag, 0o600)
		if err == nil {
			s.open = append(s.open, f)
		}
		return errorClass(err)
	case "mkdir":
		return errorClass(s.fs.MkdirAll(s.fullPath(c.name), 0o700))
	case "rename":
		return errorClass(s.fs.Rename(s.fullPath(c.name), s.fullPath(c.newName)))
	case "remove":
		return errorClass(s.fs.Remove(s.fullPath(c.name)))
	case "removeall":
		return errorClass(s.fs.RemoveAll(s.fullPath(c.name)))
	case "stat":
		return describeInfo(s.fs.Stat(s.fullPath(c.name)))
	case "list":
		if info, err := s.fs.Stat(s.fullPath(c.name)); err == nil && !info.IsDir() {
			return "a file"
		}
		entries, err := s.fs.ReadDir(s.fullPath(c.name))
		var b strings.Builder
		for _, e := range entries {
			fmt.Fprintf(&b, "%s %t, ", e.Name(), e.IsDir())
		}
		return b.String() + errorClass(err)
	}
	if len(s.open) == 0 {
		return "nothing is open"
	}
	return onFile(s.open[c.handle%len(s.open)], c)
}

func describeInfo(info fs.FileInfo, err error) string {
	if err != nil {
		return errorClass(err)
	}
	if info.IsDir() {
		return info.Name() + ", a directory"
	}
	return fmt.Sprintf("%s, %d bytes", info.Name(), info.Size())
}

func onFile(f host.File, c call) string {
	n := 0
	pos := int64(0)
	b := make([]byte, len(c.data))
	var err error
	switch c.op {
	case "read":
		n, err = f.Read(b)
	case "readat":
		n, err = f.ReadAt(b, c.offset)
	case "write":
		n, err = f.Write(c.data)
	case "writeat":
		n, err = f.WriteAt(c.data, c.offset)
	case "seek":
		whence := c.handle % 3
		pos, err = f.Seek(c.offset, whence)
	case "truncate":
		err = f.Truncate(c.offset)
	case "fstat":
		info, err := f.Stat()
		if err == nil {
			return fmt.Sprintf("%d bytes", info.Size())
		}
		return errorClass(err)
	case "close":
		err = f.Close()
	}
	return fmt.Sprintf("%d bytes %q at %d, %s", n, bytes.TrimRight(b, "\x00"), pos, errorClass(err))
}

func TestParityWithRealDisk(t *testing.T) {
	temp := t.TempDir()
	runs := 0
	rapid.Check(t, func(t *rapid.T) {
		runs++
		real := &testFS{fs: host.Real().FS(), root: filepath.Join(temp, fmt.Sprint(runs))}
		simulated := &testFS{fs: newDisk(1), root: "/data"}
		defer func() {
			for _, f := range real.open {
				_ = f.Close() // it may be closed already
			}
		}()
		must(t, real.fs.MkdirAll(real.root, 0o700))
		must(t, simulated.fs.MkdirAll(simulated.root, 0o700))
		for i := range rapid.IntRange(1, 40).Draw(t, "calls") {
			c := genCall(t)
			want, got := real.do(c), simulated.do(c)
			if got != want {
				t.Fatalf("call %d, %+v:\ngot (simdisk):    %s\nwant (real disk): %s", i, c, got, want)
			}
		}
	})
}
