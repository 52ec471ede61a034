package system

import (
	"cmp"
	"os"
	"syscall"
)

// SyncData is like f.Sync, but need not make the file's times durable. That saves a write to the file system's
// journal if the file's size and blocks have not changed.
func SyncData(f *os.File) error {
	raw, err := f.SyscallConn()
	if err != nil {
		return err
	}
	var syncErr error
	err = raw.Control(func(fd uintptr) {
		for syncErr = syscall.EINTR; syncErr == syscall.EINTR; {
			syncErr = syscall.Fdatasync(int(fd))
		}
	})
	if err := cmp.Or(err, syncErr); err != nil {
		return &os.PathError{Op: "sync", Path: f.Name(), Err: err}
	}
	return nil
}
