package kernel

import (
	"bytes"
	"crypto/rand"
	"fmt"
	"path"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// staticFile is a read-only file whose content the kernel provides.
type staticFile struct {
	name     string
	mode     uint32
	content  *strings.Reader
	modified time.Time
}

func textFile(name, content string) *staticFile {
	return &staticFile{name: name, mode: 0o444, content: strings.NewReader(content)}
}

func (f *staticFile) read(b []byte) (int, syscall.Errno) {
	n, _ := f.content.Read(b) // n is 0 at the end of the file
	return n, 0
}

func (f *staticFile) seek(offset int64, whence int) (int64, syscall.Errno) {
	pos, err := f.content.Seek(offset, whence)
	if err != nil {
		return 0, unix.EINVAL
	}
	return pos, 0
}

func (f *staticFile) write([]byte) (int, syscall.Errno) { return 0, unix.EBADF }
func (f *staticFile) close() syscall.Errno              { return 0 }

func (f *staticFile) stat() fileStat {
	return fileStat{mode: unix.S_IFREG | f.mode, size: f.content.Size(), modified: f.modified}
}

// syntheticFile returns the file for a name that the kernel provides, such as /etc/hosts. It returns
// nil if there is no such file, or if the disk has a file of that name. It does not wait for the disk, because
// package net holds a lock while it reads these files.
func (p *Process) syntheticFile(name string) object {
	o := p.synthesize(name)
	if o == nil || p.view.Peek(name) != nil {
		return nil
	}
	return o
}

// reportMissing calls Machine.Missing if name is a file that Linux might generate, and this kernel does not.
func (p *Process) reportMissing(name string) {
	if p.Missing == nil || name == "/proc/self/exe" {
		return
	}
	top, _, _ := strings.Cut(name[1:], "/")
	if (top == "proc" || top == "sys" || top == "dev") && p.synthesize(name) == nil && p.view.Peek(name) == nil {
		p.Missing(name)
	}
}

func (p *Process) synthesize(name string) object {
	switch name {
	case "/dev/null", "/dev/zero", "/dev/random", "/dev/urandom":
		return &device{name}
	case "/dev/stdout":
		return p.objectOf(1)
	case "/dev/stderr":
		return p.objectOf(2)
	case OutputFile:
		return &outputFile{console{process: p, fd: 2}}
	case "/proc/sys/net/core/somaxconn": // without this file, package net would listen with a backlog of 128
		return textFile(name, "4096\n")
	case "/etc/hosts":
		f := textFile(name, p.hosts())
		f.modified = time.Unix(int64(p.Net.HostChanges()), 0) // package net rereads it only if its time or size changes
		return f
	case "/etc/nsswitch.conf":
		return textFile(name, "hosts: files\n")
	case "/etc/resolv.conf": // empty means the same as missing, but a search for it would wait for the disk
		return textFile(name, "")
	case "/etc/hostname":
		return textFile(name, p.Net.Hostname()+"\n")
	case "/etc/passwd":
		return textFile(name, fmt.Sprintf("root:x:0:0::/:/bin/sh\nuser:x:%d:%d::/:/bin/sh\n", userID, userID))
	case "/etc/group":
		return textFile(name, fmt.Sprintf("root:x:0:\nuser:x:%d:\n", userID))
	case p.program:
		return &staticFile{name: name, mode: 0o755, content: strings.NewReader("")}
	}
	switch {
	case path.Dir(name) == "/bin" && p.Commands != nil:
		return &staticFile{name: name, mode: 0o755, content: strings.NewReader("")}
	case strings.Contains(name, "/zoneinfo"): // time zone files come from the real machine
		if content := realFile(name); content != "" {
			return textFile(name, content)
		}
	}
	return nil
}

// objectOf returns the object of a descriptor, or nil if that is closed.
func (p *Process) objectOf(fd int) object {
	if d := p.descriptors.get(fd); d != nil {
		return d.object
	}
	return nil
}

// realFile returns the content of a file of the real machine, or "" if there is none. It avoids package os, which
// would start the real poller.
func realFile(name string) string {
	fd, err := syscall.Open(name, unix.O_RDONLY|unix.O_CLOEXEC, 0)
	if err != nil {
		return ""
	}
	defer func() { _ = syscall.Close(fd) }() // the file was only read
	var content []byte
	for b := make([]byte, 1<<16); ; {
		n, err := syscall.Read(fd, b)
		if n <= 0 || err != nil {
			return string(content)
		}
		content = append(content, b[:n]...)
	}
}

// hosts returns the content of /etc/hosts, with all machines of the network.
func (p *Process) hosts() string {
	var b strings.Builder
	b.WriteString("127.0.0.1 localhost\n")
	names, addrs := p.Hosts()
	for i := range names {
		fmt.Fprintf(&b, "%v %s\n", addrs[i], names[i])
	}
	return b.String()
}

// device is /dev/null, /dev/zero or a source of random numbers.
type device struct{ name string }

func (d *device) read(b []byte) (int, syscall.Errno) {
	switch d.name {
	case "/dev/null":
		return 0, 0
	case "/dev/zero":
		clear(b)
	default:
		_, _ = rand.Read(b) // never fails
	}
	return len(b), 0
}

func (d *device) seek(int64, int) (int64, syscall.Errno) { return 0, 0 }
func (d *device) write(b []byte) (int, syscall.Errno)    { return len(b), 0 }
func (d *device) close() syscall.Errno                   { return 0 }
func (d *device) stat() fileStat                         { return fileStat{mode: unix.S_IFCHR | 0o666} }

// OutputFile names a file whose lines are output of the process. Unlike /dev/stderr it can be truncated, which some
// programs do to their log file. That has no effect.
const OutputFile = "/dev/tribune-output"

// outputFile is an open OutputFile.
type outputFile struct{ console }

// console is standard output or standard error.
type console struct {
	process *Process
	fd      int    // 1 or 2
	line    []byte // output since the last newline
}

func (c *console) read([]byte) (int, syscall.Errno) { return 0, 0 }

// write passes complete lines to Print, if that is set.
func (c *console) write(b []byte) (int, syscall.Errno) {
	if c.process.Print == nil {
		n, err := syscall.Write(c.fd, b)
		return n, errno(err)
	}
	c.line = append(c.line, b...)
	for {
		line, rest, found := bytes.Cut(c.line, []byte("\n"))
		if !found {
			return len(b), 0
		}
		c.process.Print(strings.TrimSuffix(string(line), "\r"))
		c.line = rest
	}
}

func (c *console) stat() fileStat { return fileStat{mode: unix.S_IFIFO | 0o600} }

func (c *console) close() syscall.Errno {
	if len(c.line) > 0 {
		c.process.Print(string(c.line))
		c.line = nil
	}
	return 0
}
