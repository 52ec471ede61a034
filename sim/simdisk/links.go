package simdisk

import (
	"io/fs"
	"syscall"
)

// Special is an object that Disk.Make creates: a HardLink, a Symlink or a Socket.
type Special interface {
	inode(t *tree) (*inode, error)
}

// HardLink is the name of the existing file to which a new hard link refers.
type HardLink string

// Symlink is the target of a symbolic link. The disk does not follow links: that is up to the kernel,
// see View.Readlink.
type Symlink string

// Socket is a Unix socket.
type Socket struct{}

func (old HardLink) inode(t *tree) (*inode, error) {
	_, n, err := t.walk(string(old))
	switch {
	case err != nil:
		return nil, err
	case n == nil:
		return nil, syscall.ENOENT
	case n.isDir:
		return nil, syscall.EPERM
	}
	return n, nil
}

func (target Symlink) inode(t *tree) (*inode, error) {
	t.symlinks++
	return &inode{attributes: attributes{kind: fs.ModeSymlink}, target: string(target), size: int64(len(target))}, nil
}

func (Socket) inode(*tree) (*inode, error) {
	return &inode{attributes: attributes{kind: fs.ModeSocket}}, nil
}

// Make creates a hard link, a symbolic link or a socket at name, which must not exist.
func (d *Disk) Make(name string, object Special) error {
	return d.runObserved(Operation{Op: "create", Name: name}, func() error {
		if err := d.beginOp("open", name, nil); err != nil {
			return err
		}
		d.mu.Lock()
		defer d.mu.Unlock()
		parent, old, err := d.walk(name)
		if err == nil && old != nil {
			err = syscall.EEXIST
		}
		var n *inode
		if err == nil {
			n, err = object.inode(&d.tree)
		}
		if err != nil {
			return pathError("open", name, err)
		}
		if err := d.permitChange("open", name); err != nil {
			return err
		}
		d.change("create", name, step{entryRef{parent, baseName(name)}, n})
		return nil
	})
}

// checkOpenable returns an error if n is a symbolic link or a socket, which cannot be opened.
func (n *inode) checkOpenable() error {
	switch {
	case n.kind == fs.ModeSymlink:
		return syscall.ELOOP
	case n.kind == fs.ModeSocket:
		return syscall.ENXIO
	}
	return nil
}

// Readlink returns the target of a symbolic link, and "" for all other names.
func (v View) Readlink(name string) string {
	d := v.disk
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.symlinks == 0 {
		return ""
	}
	_, n, err := d.walk(name)
	if err != nil || n == nil {
		return ""
	}
	return n.target
}

// Symlinks reports whether the disk ever had a symbolic link.
func (v View) Symlinks() bool {
	v.disk.mu.Lock()
	defer v.disk.mu.Unlock()
	return v.disk.symlinks > 0
}
