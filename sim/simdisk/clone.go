package simdisk

import (
	"maps"
	"path"
	"slices"
	"strings"
)

// Clone returns a disk with the same options and the same durable and volatile content. It has no
// handles, memory mappings, locks, observers or faults, and its random streams depend on seed. Crashing many
// clones shows the possible results of one crash.
func (d *Disk) Clone(seed uint64) *Disk {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.collectAll()
	c := New(d.name, d.sched, d.rec, seed, d.options)
	c.used = d.used
	c.inodes = d.inodes
	c.symlinks = d.symlinks
	c.lastChange = d.lastChange
	c.clock = d.clock
	copies := map[*inode]*inode{}
	c.root = d.root.clone(copies)
	for _, old := range d.journal {
		steps := slices.Clone(old.steps)
		for i := range steps {
			steps[i].dir = steps[i].dir.clone(copies)
			steps[i].target = steps[i].target.clone(copies)
		}
		c.journal = append(c.journal, change{number: old.number, steps: steps, creates: old.creates})
	}
	return c
}

// CopyFrom calls Kill, and replaces the content of the disk by a copy of another's, including what is not durable yet.
// The disk keeps its options, faults and observers.
func (d *Disk) CopyFrom(original *Disk) { d.adopt(original.Clone(0)) }

// Erase is like CopyFrom with an empty disk.
func (d *Disk) Erase() { d.adopt(New(d.name, d.sched, d.rec, 0, Options{})) }

// adopt takes the content of a disk that is not used any more.
func (d *Disk) adopt(other *Disk) {
	d.Kill()
	d.mu.Lock()
	defer d.mu.Unlock()
	other.clock = d.clock
	d.tree = other.tree
	d.used = other.used
}

// clone returns a deep copy of n. copies maps each inode to its copy, which preserves hard links. The copy shares the
// saved sectors of n, which are immutable.
func (n *inode) clone(copies map[*inode]*inode) *inode {
	if n == nil || copies[n] != nil {
		return copies[n]
	}
	c := &inode{
		isDir: n.isDir, unlinked: n.unlinked, attributes: n.attributes, target: n.target,
		size: n.size, durableSize: n.durableSize,
		undo: maps.Clone(n.undo), lost: maps.Clone(n.lost), pages: maps.Clone(n.pages),
		live: maps.Clone(n.live), durableEntries: maps.Clone(n.durableEntries), lengths: slices.Clone(n.lengths),
		reserved: slices.Clone(n.reserved), syncs: n.syncs, metadata: n.metadata, wasRenamed: n.wasRenamed, isLog: n.isLog,
	}
	copies[n] = c
	for index, page := range c.pages {
		content := *page
		c.pages[index] = &content
	}
	for _, f := range n.syncing {
		pending := &pendingSync{number: f.number, old: maps.Clone(f.old), size: f.size, lengths: slices.Clone(f.lengths)}
		c.syncing = append(c.syncing, pending)
	}
	for _, x := range n.truncations {
		c.truncations = append(c.truncations, truncation{x.sector, x.tail.clone(copies)})
	}
	for _, names := range []map[string]*inode{c.live, c.durableEntries} {
		for name, child := range names {
			names[name] = child.clone(copies)
		}
	}
	return c
}

// FileInfo describes a file.
type FileInfo struct {
	Path     string // without a leading slash
	Size     int64  // bytes, as programs see it
	Durable  int64  // size in stable storage, assuming that all truncations have reached it
	Unsynced int64  // bytes in sectors that are not durable; a sector rewritten during a sync counts again
	// Unnamed is set if the name of the file, or of a directory in its path, is not durable: a power failure may
	// undo its creation or renaming.
	Unnamed bool
}

// Inventory lists all files except directories, sorted by path. FileInfo.Unsynced may omit writes through a memory
// mapping.
func (d *Disk) Inventory() []FileInfo {
	d.mu.Lock()
	defer d.mu.Unlock()
	var all []FileInfo
	var walk func(dir string, n *inode, volatileDir bool)
	walk = func(dir string, n *inode, volatileDir bool) {
		for name, child := range n.live {
			volatileName := volatileDir || n.durableEntries[name] != child
			if child.isDir {
				walk(path.Join(dir, name), child, volatileName)
				continue
			}
			sectors := len(child.undo) + len(child.lost)
			for _, f := range child.syncing {
				sectors += len(f.old)
			}
			all = append(all, FileInfo{
				Path:     path.Join(dir, name),
				Size:     child.size,
				Durable:  child.durableSize,
				Unsynced: sectorSize * int64(sectors),
				Unnamed:  volatileName,
			})
		}
	}
	walk("", d.root, false)
	slices.SortFunc(all, func(a, b FileInfo) int { return strings.Compare(a.Path, b.Path) })
	return all
}
