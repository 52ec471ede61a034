package simdisk

import (
	"path"
	"syscall"
)

// ProvideFile creates a durable file with the given content, and its directories as Provide does. An existing file gets
// that content. The whole path becomes durable. The file takes its space even on a full disk.
func (v View) ProvideFile(name string, content []byte) error {
	name = path.Clean("/" + name)
	for dir := path.Dir(name); dir != "/"; dir = path.Dir(dir) {
		if info := v.Peek(dir); info != nil && !info.IsDir() {
			return pathError("provide", name, syscall.ENOTDIR)
		}
	}
	v.Provide(path.Dir(name))
	d := v.disk
	d.mu.Lock()
	defer d.mu.Unlock()
	parent, n, err := d.walk(name)
	switch {
	case err != nil:
		return pathError("provide", name, err)
	case n == nil:
		n = newFile()
		d.assignInode(n)
		n.links = 1
		parent.live[baseName(name)] = n
	case n.isDir:
		return pathError("provide", name, syscall.EISDIR)
	case n.kind != 0:
		return pathError("provide", name, syscall.EEXIST)
	}
	dir := d.root
	for _, p := range splitPath(name) {
		d.pin(entryRef{dir, p})
		dir = dir.live[p]
	}
	d.updateUsage(n, -n.allocatedPages())
	attrs := n.attributes
	*n = *newFile() // discard the old content and all unsynced state
	n.attributes = attrs
	d.markModified(n)
	n.metadata.commit(n.metadata.latest)
	for off := 0; off < len(content); off += pageSize {
		page := new([pageSize]byte)
		copy(page[:], content[off:])
		n.pages[int64(off/pageSize)] = page
	}
	d.updateUsage(n, n.allocatedPages())
	n.size, n.durableSize = int64(len(content)), int64(len(content))
	return nil
}
