package kernel

import (
	"encoding/binary"
	"path"
	"slices"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"tribune/sim/deadline"
	"tribune/sim/detrt"
	"tribune/sim/simdisk"
)

// inotify reports changes on the disk to a program, see inotify(7). The program itself or the world
// may make the changes.
type inotify struct {
	process *Process
	watches []*watch
	last    int32    // watch descriptor of the newest watch
	cookies uint32   // last cookie, which pairs the two events of a rename
	events  [][]byte // encoded
	change  deadline.Signal
	closed  bool
}

// watch is a watched file or directory.
type watch struct {
	number int32
	name   string
	mask   uint32
}

// reportedEvents lists the events that are reported. Reading or opening a file causes none.
const reportedEvents = unix.IN_CREATE | unix.IN_MODIFY | unix.IN_ATTRIB | unix.IN_CLOSE_WRITE | unix.IN_DELETE |
	unix.IN_DELETE_SELF | unix.IN_MOVED_FROM | unix.IN_MOVED_TO | unix.IN_MOVE_SELF

func inotifyInit(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	n := &inotify{process: p}
	var dir bool // the changed name is a directory
	p.Disk.Observe(func(o simdisk.Operation) <-chan struct{} {
		name := path.Join("/", o.Name)
		switch {
		case n.closed:
		case !o.After:
			changed := name
			if o.Op == "rename" {
				changed = path.Join("/", o.From)
			}
			info := p.view.Peek(changed)
			dir = info != nil && info.IsDir()
		case o.Err == nil:
			n.operation(o.Op, name, path.Join("/", o.From), dir)
		}
		return nil
	})
	p.watching = append(p.watching, n)
	return p.add(n, unix.O_RDONLY|int(int32(c.Args[0]))), 0
}

func inotifyAdd(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	n, err := p.inotify(c)
	if err != 0 {
		return 0, err
	}
	mask := uint32(c.Args[2])
	l, err := p.locate(c.Set(0, cwd), 0, 1, followUnless(c.Args[2], unix.IN_DONT_FOLLOW))
	if err != 0 {
		return 0, err
	}
	name := l.name
	info, _, err := p.lookup(name)
	switch {
	case err != 0:
		return 0, err
	case mask&unix.IN_ONLYDIR != 0 && !info.isDir():
		return 0, unix.ENOTDIR
	case mask&unix.IN_ALL_EVENTS == 0:
		return 0, unix.EINVAL
	}
	i := slices.IndexFunc(n.watches, func(w *watch) bool { return w.name == name })
	switch {
	case i < 0:
		n.last++
		n.watches = append(n.watches, &watch{n.last, name, mask})
		return uintptr(n.last), 0
	case mask&unix.IN_MASK_CREATE != 0:
		return 0, unix.EEXIST
	case mask&unix.IN_MASK_ADD != 0:
		mask |= n.watches[i].mask
	}
	n.watches[i].mask = mask
	return uintptr(n.watches[i].number), 0
}

func inotifyRemove(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	n, err := p.inotify(c)
	if err != 0 {
		return 0, err
	}
	i := slices.IndexFunc(n.watches, func(w *watch) bool { return w.number == int32(c.Args[1]) })
	if i < 0 {
		return 0, unix.EINVAL
	}
	n.removeWatch(n.watches[i])
	return 0, 0
}

// inotify returns the inotify instance whose descriptor is the first argument of c.
func (p *Process) inotify(c detrt.Call) (*inotify, syscall.Errno) {
	d, err := p.find(c, 0)
	if err != 0 {
		return nil, err
	}
	n, ok := d.object.(*inotify)
	if !ok {
		return nil, unix.EINVAL
	}
	return n, 0
}

// changed reports a change that disk observers do not see, such as a chmod, to all inotify instances.
func (p *Process) changed(name string, mask uint32) {
	for _, n := range p.watching {
		info := p.view.Peek(name)
		n.report(name, mask, 0, info != nil && info.IsDir())
	}
}

// operation translates a completed disk operation into events.
func (n *inotify) operation(op, name, from string, dir bool) {
	switch op {
	case "create", "mkdir":
		n.report(name, unix.IN_CREATE, 0, dir || op == "mkdir")
	case "write", "truncate":
		n.report(name, unix.IN_MODIFY, 0, false)
	case "remove":
		n.removed(name, dir)
		n.report(name, unix.IN_DELETE, 0, dir)
	case "rename":
		n.cookies++
		n.report(from, unix.IN_MOVED_FROM, n.cookies, dir)
		n.report(name, unix.IN_MOVED_TO, n.cookies, dir)
		n.removed(name, dir) // the file that the rename has replaced
		for _, w := range slices.Clone(n.watches) {
			if w.name == from {
				n.event(w, unix.IN_MOVE_SELF, 0, "")
				w.name = name
			} else if rest, below := strings.CutPrefix(w.name, from+"/"); below {
				w.name = path.Join(name, rest)
			}
		}
	}
}

// removed reports the removal of a name to the watches of its file, and ends them.
func (n *inotify) removed(name string, dir bool) {
	for _, w := range slices.Clone(n.watches) {
		if w.name == name {
			if !dir {
				n.event(w, unix.IN_ATTRIB, 0, "") // its link count has changed
			}
			n.event(w, unix.IN_DELETE_SELF, 0, "")
			n.removeWatch(w)
		}
	}
}

func (n *inotify) removeWatch(w *watch) {
	if i := slices.Index(n.watches, w); i >= 0 {
		n.watches = slices.Delete(n.watches, i, i+1)
		w.mask = unix.IN_IGNORED
		n.event(w, unix.IN_IGNORED, 0, "")
	}
}

// report reports an event to the watches of the directory, and of the file itself.
func (n *inotify) report(name string, mask, cookie uint32, dir bool) {
	isDir := uint32(0)
	if dir {
		isDir = unix.IN_ISDIR
	}
	for _, w := range slices.Clone(n.watches) {
		if w.name == path.Dir(name) && name != "/" {
			n.event(w, mask|isDir, cookie, path.Base(name))
		}
		if w.name == name && mask&(unix.IN_MODIFY|unix.IN_ATTRIB|unix.IN_CLOSE_WRITE) != 0 {
			n.event(w, mask|isDir, cookie, "")
		}
	}
}

// event adds an event to the queue if the watch selects it, unless it equals the last event.
func (n *inotify) event(w *watch, mask, cookie uint32, name string) {
	if w.mask&mask&^unix.IN_ISDIR == 0 {
		return
	}
	const align = unix.SizeofInotifyEvent
	size := 0
	if name != "" {
		size = (len(name) + align) / align * align // including a zero byte
	}
	b := binary.NativeEndian.AppendUint32(nil, uint32(w.number))
	b = binary.NativeEndian.AppendUint32(b, mask)
	b = binary.NativeEndian.AppendUint32(b, cookie)
	b = binary.NativeEndian.AppendUint32(b, uint32(size))
	b = append(b, make([]byte, size)...)
	copy(b[unix.SizeofInotifyEvent:], name)
	if len(n.events) == 0 || !slices.Equal(n.events[len(n.events)-1], b) {
		n.events = append(n.events, b)
		n.change.Broadcast()
	}
	if w.mask&unix.IN_ONESHOT != 0 {
		n.removeWatch(w)
	}
}

// read returns complete events.
func (n *inotify) read(b []byte) (done int, err syscall.Errno) {
	if len(n.events) == 0 {
		return 0, unix.EAGAIN
	}
	for len(n.events) > 0 && len(n.events[0]) <= len(b)-done {
		done += copy(b[done:], n.events[0])
		n.events = n.events[1:]
	}
	if done == 0 {
		return 0, unix.EINVAL
	}
	return done, 0
}

func (n *inotify) ready(write bool) <-chan struct{} {
	if write || len(n.events) > 0 || n.closed {
		return nil
	}
	return n.change.Wait()
}

func (n *inotify) unread() (size int) {
	for _, e := range n.events {
		size += len(e)
	}
	return size
}

func (n *inotify) write([]byte) (int, syscall.Errno) { return 0, unix.EBADF }
func (n *inotify) stat() fileStat                    { return fileStat{mode: 0o600} }

func (n *inotify) close() syscall.Errno {
	n.closed = true
	n.change.Broadcast()
	n.process.watching = slices.DeleteFunc(n.process.watching, func(x *inotify) bool { return x == n })
	return 0
}
