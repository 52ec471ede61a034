package kernel

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"syscall"

	"golang.org/x/sys/unix"
)

// Unshare gives the process its own copies of the files that it has mapped. Call it in a copy of the real process
// (detrt.Fork), whose mappings are shared with the original and with other copies. It returns errors.ErrUnsupported
// for a private mapping of a file and for shared anonymous memory, whose pages a new mapping would lose.
func (p *Process) Unshare() error {
	if slices.ContainsFunc(p.regions, func(r region) bool { return r.shared != (r.cache != nil) }) {
		return errors.ErrUnsupported
	}
	if len(p.caches) == 0 {
		return nil
	}
	for _, c := range p.caches {
		if err := c.unshare(); err != nil {
			return fmt.Errorf("copy a mapped file: %w", err)
		}
	}
	// Only the real kernel knows the protections, which mprotect may have changed for parts of a region.
	mappings, err := realMappings()
	if err != nil {
		return fmt.Errorf("list the memory mappings: %w", err)
	}
	for _, m := range mappings {
		parts, _ := p.regionsIn(m.from, m.to-m.from)
		for _, r := range parts {
			if r.cache == nil {
				continue
			}
			if _, _, errno := syscall.Syscall6(unix.SYS_MMAP, r.from, r.to-r.from, m.protection,
				unix.MAP_SHARED|unix.MAP_FIXED|unix.MAP_NORESERVE, uintptr(r.cache.fd), uintptr(r.offset)); errno != 0 {
				return fmt.Errorf("map the copy of a file: %w", errno)
			}
		}
	}
	return nil
}

// unshare replaces the anonymous file by a copy with the same holes.
func (c *pageCache) unshare() error {
	original := c.fd
	defer func() { _ = unix.Close(original) }() // only read
	size, err := unix.Seek(original, 0, unix.SEEK_END)
	if err != nil {
		return err
	}
	if c.fd, err = unix.MemfdCreate("tribune", unix.MFD_CLOEXEC); err != nil {
		return err
	}
	if err := unix.Ftruncate(c.fd, size); err != nil {
		return err
	}
	buffer := make([]byte, 16*pageSize)
	for offset := int64(0); ; {
		if offset, err = unix.Seek(original, offset, unix.SEEK_DATA); err == unix.ENXIO {
			return nil
		} else if err != nil {
			return err
		}
		n, err := unix.Pread(original, buffer, offset)
		if err != nil {
			return err
		}
		c.Update(buffer[:n], offset)
		offset += int64(n)
	}
}

// realMapping is a mapping of the real process.
type realMapping struct{ from, to, protection uintptr }

// realMappings lists the mappings of the real process. It avoids package os, which would start the runtime's poller.
func realMappings() ([]realMapping, error) {
	fd, err := unix.Open("/proc/self/maps", unix.O_RDONLY, 0)
	if err != nil {
		return nil, err
	}
	defer func() { _ = unix.Close(fd) }() // only read
	var text []byte
	for buffer, n := make([]byte, pageSize), 1; n > 0; text = append(text, buffer[:n]...) {
		if n, err = unix.Read(fd, buffer); err != nil {
			return nil, err
		}
	}
	var all []realMapping
	for line := range bytes.Lines(text) {
		var m realMapping
		var permissions string // such as "r-xs"
		if _, err := fmt.Sscanf(string(line), "%x-%x %s", &m.from, &m.to, &permissions); err != nil {
			return nil, fmt.Errorf("%q: %w", line, err)
		}
		for i, bit := range []uintptr{unix.PROT_READ, unix.PROT_WRITE, unix.PROT_EXEC} {
			if permissions[i] != '-' {
				m.protection |= bit
			}
		}
		all = append(all, m)
	}
	return all, nil
}
