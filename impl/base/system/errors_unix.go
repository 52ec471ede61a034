//go:build unix

package system

import (
	"errors"
	"syscall"
)

// IsDiskFull reports whether an error means a full disk or an exhausted quota.
func IsDiskFull(err error) bool {
	return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT)
}

// IsRefused reports whether an error means that the other end has refused or reset a connection.
func IsRefused(err error) bool {
	return errors.Is(err, syscall.ECONNREFUSED) || errors.Is(err, syscall.ECONNRESET)
}

// IsOutOfDescriptors reports whether an error means that the process or the machine can open no more files.
func IsOutOfDescriptors(err error) bool {
	return errors.Is(err, syscall.EMFILE) || errors.Is(err, syscall.ENFILE)
}

// IsReadOnly reports whether an error means a read-only file system.
func IsReadOnly(err error) bool { return errors.Is(err, syscall.EROFS) }

// IsDatagramTooLong reports whether an error means that a datagram did not fit. Only Windows reports that
// for a read; other systems truncate the datagram.
func IsDatagramTooLong(err error) bool { return errors.Is(err, syscall.EMSGSIZE) }

// retryInUse calls op once: an open file keeps nobody from changing it.
func retryInUse(op func() error) error { return op() }
