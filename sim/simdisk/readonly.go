package simdisk

import (
	"os"
	"sync"
	"syscall"

	"tribune/sim/trace"
)

// ReadOnly refuses every change with EROFS until undo is called, also through files that are already open. Linux does that
// after an error in a file system that is mounted with errors=remount-ro. Syncs fail too, and lose their data like any
// failed sync. Overlapping calls last until all are undone.
func (f *faults) ReadOnly() (undo func()) {
	f.disk.mu.Lock()
	defer f.disk.mu.Unlock()
	f.readOnly++
	return sync.OnceFunc(func() {
		f.disk.mu.Lock()
		defer f.disk.mu.Unlock()
		f.readOnly--
	})
}

// ReadOnly reports whether the disk refuses changes now; see [Disk.ReadOnly].
func (v View) ReadOnly() bool {
	v.disk.mu.Lock()
	defer v.disk.mu.Unlock()
	return v.disk.readOnly > 0
}

// permitChange returns EROFS if the disk is read-only. The caller holds the disk's lock.
func (f *faults) permitChange(op, name string) error {
	if f.readOnly == 0 {
		return nil
	}
	f.disk.record(trace.DiskFail, name, 0, 0, op+": "+syscall.EROFS.Error())
	return pathError(op, name, syscall.EROFS)
}

// alwaysChanges reports whether an operation (see FailRule.Op) changes the disk, whatever it finds there.
func alwaysChanges(op string) bool {
	switch op {
	case "write", "sync", "syncdir", "rename", "remove", "truncate":
		return true
	}
	return false
}

// opensForChange reports whether a call of open asks to create or change a file. n is the file with that name, or nil.
func opensForChange(n *inode, flag int) bool {
	const exclusive = os.O_CREATE | os.O_EXCL
	switch {
	case n == nil:
		return flag&os.O_CREATE != 0
	case n.isDir || flag&exclusive == exclusive: // these fail with errors of their own
		return false
	}
	return flag&(os.O_WRONLY|os.O_RDWR|os.O_TRUNC) != 0
}
