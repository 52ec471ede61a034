package simdisk

import (
	"cmp"
	"math"
	"path"

	"tribune/netmodel"
	"tribune/sim/trace"
)

// SyncAll syncs all files and directories, as syncfs(2) does. It takes the time of one sync, and observers see it as a
// "syncdir" of the root. Rules for "sync" apply to each file with unsynced changes. SyncAll returns the first error; as on
// Linux, the next Sync of a file that has lost data returns its error too.
func (d *Disk) SyncAll() error {
	return d.runObserved(Operation{Op: "syncdir", Name: "/"}, d.syncAll)
}

// fileSync is the part of SyncAll for one file.
type fileSync struct {
	name    string
	node    *inode
	pending *pendingSync
	version uint64 // of its metadata when the sync began
}

func (d *Disk) syncAll() error {
	d.mu.Lock()
	d.collectAll()
	files := d.root.beginSyncs("/", map[*inode]bool{})
	epoch, lastChange := d.epoch, d.lastChange
	d.mu.Unlock()

	diskErr := d.beginOp("syncdir", "/", func(o Options) netmodel.Dist { return o.Sync })

	d.mu.Lock()
	defer d.mu.Unlock()
	if epoch != d.epoch { // the process has ended, so the syncs stay incomplete
		return diskErr
	}
	first := diskErr
	for _, f := range files {
		first = cmp.Or(first, d.endFileSync(f, diskErr))
	}
	if diskErr != nil {
		return diskErr
	}
	earlier, later := d.journal.split(lastChange)
	earlier.persist()
	d.journal = later
	d.record(trace.DiskSync, "/", 0, 0, "names")
	return first
}

// beginSyncs begins a sync of each file at or below n that has unsynced changes. name is the path of n, and visited has
// the files that were reached by another hard link.
func (n *inode) beginSyncs(name string, visited map[*inode]bool) (files []fileSync) {
	for _, base := range sortedKeys(n.live) {
		files = append(files, n.live[base].beginSyncs(path.Join(name, base), visited)...)
	}
	changes := len(n.undo) + len(n.lengths) + len(n.truncations) + len(n.syncing)
	if changes > 0 && !visited[n] {
		visited[n] = true
		files = append(files, fileSync{name, n, n.beginSync(0, math.MaxInt64), n.metadata.latest})
	}
	return files
}

// endFileSync completes the sync of a file. It fails with err, if that is not nil, or else by a rule.
func (d *Disk) endFileSync(f fileSync, err error) error {
	if err == nil {
		err = d.inject("sync", f.name)
	}
	if !f.node.endSync(f.pending.number, err) { // a later sync has completed it, and has reported its own result
		return f.pending.err
	}
	if err != nil {
		f.node.unreported = err
		return err
	}
	f.node.metadata.commit(f.version)
	d.record(trace.DiskSync, f.name, int64(len(f.pending.old))*sectorSize, 0, "")
	return nil
}
