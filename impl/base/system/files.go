// Package system supplements packages os, net and os/exec with durable files, locks, the machine's
// addresses and boot, and commands that can be stopped together with their descendants.
//
// Written bytes are durable after a successful Sync of their file. A created, renamed or removed directory entry
// is durable after a successful [SyncDir], except for a removal on Windows. Before that, any subset of the changes
// may survive a crash.
//
// On Windows, a program that has a file open, such as a virus scanner, can keep others from writing, renaming or
// removing it. [OpenFile], [Rename] and [Remove] wait up to a minute for it to close the file.
package system

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
)

// MakeDir creates a directory and its missing parents, durably unless it lacks permission to sync a parent.
func MakeDir(name string, perm fs.FileMode) error {
	parent := filepath.Dir(name)
	if _, err := os.Stat(parent); errors.Is(err, fs.ErrNotExist) && parent != name { // a drive can be missing
		if err := MakeDir(parent, perm); err != nil {
			return err
		}
	}
	if err := os.MkdirAll(name, perm); err != nil {
		return err
	}
	// Sync even if the directory existed: the process that created it may have been killed before syncing.
	if err := SyncDir(parent); err != nil && !errors.Is(err, fs.ErrPermission) {
		return fmt.Errorf("creating %s: %w", name, err)
	}
	return nil
}

// InDir calls op, which needs the directory dir. If that is missing, InDir creates it for its owner alone, and calls
// op again: cleaners of temporary files remove empty directories, also those of a running program.
func InDir(dir string, op func() error) error {
	if err := op(); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := MakeDir(dir, 0o700); err != nil {
		return err
	}
	return op()
}

// SaveFile is like ReplaceFile, but creates the file's directory if it is missing.
func SaveFile(name string, data []byte) error {
	return InDir(filepath.Dir(name), func() error { return ReplaceFile(name, data) })
}

// OpenFile is like os.OpenFile, but waits for a file that is in use.
func OpenFile(name string, flag int, perm fs.FileMode) (f *os.File, err error) {
	err = retryInUse(func() error {
		f, err = os.OpenFile(name, flag, perm)
		return err
	})
	return f, err
}

// Remove is like os.Remove, but waits for a file that is in use.
func Remove(name string) error {
	return retryInUse(func() error { return os.Remove(name) })
}

// ReplaceFile replaces the content of a file durably and atomically: a crash leaves either the old
// content or the new one. It writes name+".tmp" first; if a crash leaves that file behind, the
// next call overwrites it. Calls for the same file must not run concurrently.
func ReplaceFile(name string, data []byte) error {
	temp := name + ".tmp"
	if err := writeSynced(temp, data); err != nil {
		_ = os.Remove(temp) // the first error is returned
		return fmt.Errorf("writing %s: %w", name, err)
	}
	if err := Rename(temp, name); err != nil {
		_ = os.Remove(temp)
		return fmt.Errorf("writing %s: %w", name, err)
	}
	if err := SyncDir(filepath.Dir(name)); err != nil {
		return fmt.Errorf("writing %s: %w", name, err)
	}
	return nil
}

func writeSynced(name string, data []byte) error {
	f, err := OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	_, err = f.Write(data)
	if err == nil {
		err = f.Sync()
	}
	if cerr := f.Close(); err == nil {
		err = cerr
	}
	return err
}
