package cmdline

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
)

// ReportDir is the default directory for reports.
const ReportDir = "runs"

// Modes of access(2).
const (
	searchOK = 1
	writeOK  = 2
)

// CheckOutputFile checks an output file up front, so that a long run does not fail at its end. It rejects YAML
// files, which are probably scenarios that the option consumed by mistake.
func CheckOutputFile(option, name string) error {
	if ext := filepath.Ext(name); ext == ".yaml" || ext == ".yml" {
		return fmt.Errorf("%w: %s needs the name of a file to write, and %s looks like a scenario",
			ErrInput, option, name)
	}
	return CheckCreatable(option, name)
}

// CheckCreatable checks that a file can be written: it is an existing writable file, or its parent directory exists and
// is writable. An empty name, for an option that was not given, is accepted.
func CheckCreatable(option, name string) error {
	if name == "" {
		return nil
	}
	if info, err := os.Stat(name); err == nil {
		if info.IsDir() {
			return fmt.Errorf("%w: %s %s: it is a directory", ErrInput, option, name)
		}
		if err := syscall.Access(name, writeOK); err != nil {
			return fmt.Errorf("%w: %s %s: %w", ErrInput, option, name, err)
		}
		return nil
	}
	dir := filepath.Dir(name)
	if info, err := os.Stat(dir); err != nil || !info.IsDir() {
		return fmt.Errorf("%w: %s %s: there is no such directory, or it is not accessible", ErrInput, option, name)
	}
	return CheckWritableDir(option, dir)
}

// CheckWritableDir checks that a directory exists or can be created, and is writable.
func CheckWritableDir(option, dir string) error {
	existing := dir
	for {
		_, err := os.Stat(existing)
		if err == nil {
			break
		}
		if parent := filepath.Dir(existing); errors.Is(err, fs.ErrNotExist) && parent != existing {
			existing = parent
			continue
		}
		return fmt.Errorf("%w: %s %s: %w", ErrInput, option, dir, err)
	}
	if isPlainlyWritable(existing) {
		return nil // a probe would change its modification time, on which caches such as that of go test depend
	}
	probe, err := os.CreateTemp(existing, ".simctl-*")
	if err == nil {
		err = errors.Join(probe.Close(), os.Remove(probe.Name()))
	}
	if err != nil {
		return fmt.Errorf("%w: %s %s: %w", ErrInput, option, dir, err)
	}
	return nil
}

// isPlainlyWritable reports whether the permissions of a directory let this process create files in it. For root,
// access(2) alone would also accept /proc.
func isPlainlyWritable(dir string) bool {
	info, err := os.Stat(dir)
	if err != nil || !info.IsDir() {
		return false
	}
	hasWriteBit := info.Mode()&0o222 != 0
	return hasWriteBit && syscall.Access(dir, writeOK|searchOK) == nil
}
