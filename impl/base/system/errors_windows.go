package system

import (
	"errors"
	"fmt"
	"os"
	"time"

	"golang.org/x/sys/windows"
)

// Package syscall defines ENOSPC and its like for Windows too, but no system call returns them.

// IsDiskFull reports whether an error means a full disk or an exhausted quota.
func IsDiskFull(err error) bool {
	return errors.Is(err, windows.ERROR_DISK_FULL) || errors.Is(err, windows.ERROR_HANDLE_DISK_FULL) ||
		errors.Is(err, windows.ERROR_DISK_QUOTA_EXCEEDED)
}

// IsRefused reports whether an error means that the other end has refused or reset a connection.
func IsRefused(err error) bool {
	return errors.Is(err, windows.WSAECONNREFUSED) || errors.Is(err, windows.WSAECONNRESET)
}

// IsOutOfDescriptors reports whether an error means that the process or the machine can open no more files.
func IsOutOfDescriptors(err error) bool {
	return errors.Is(err, windows.ERROR_TOO_MANY_OPEN_FILES) || errors.Is(err, windows.ERROR_NO_SYSTEM_RESOURCES)
}

// IsReadOnly reports whether an error means a read-only file system.
func IsReadOnly(err error) bool { return errors.Is(err, windows.ERROR_WRITE_PROTECT) }

// IsDatagramTooLong reports whether an error means that a datagram did not fit. Only Windows reports that
// for a read; other systems truncate the datagram.
func IsDatagramTooLong(err error) bool { return errors.Is(err, windows.WSAEMSGSIZE) }

const (
	inUseTimeout  = time.Minute
	maxInUsePause = 100 * time.Millisecond
)

// retryInUse repeats op while it fails on a file that is in use, for up to inUseTimeout.
func retryInUse(op func() error) error {
	start := time.Now()
	for pause := time.Millisecond; ; pause = min(2*pause, maxInUsePause) {
		err := op()
		if !isInUse(err) {
			return err
		}
		if time.Since(start) >= inUseTimeout {
			return fmt.Errorf("%w (retried for %v; does another program have the file open?)", err, inUseTimeout)
		}
		time.Sleep(pause)
	}
}

// isInUse reports whether an error may mean that a program has the file open.
func isInUse(err error) bool {
	// A rename is denied if its target is open, but also, and for good, if that is a directory or read-only.
	if rename, ok := errors.AsType[*os.LinkError](err); ok && rename.Err == windows.ERROR_ACCESS_DENIED {
		target, err := os.Stat(rename.New)
		return err == nil && !target.IsDir() && target.Mode()&0o200 != 0
	}
	return errors.Is(err, windows.ERROR_SHARING_VIOLATION) || errors.Is(err, windows.ERROR_USER_MAPPED_FILE)
}
