//go:build !linux

package system

import "os"

// SyncData is like f.Sync, but need not make the file's times durable.
func SyncData(f *os.File) error { return f.Sync() }
