package consensus

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/hashicorp/raft"
	wal "github.com/hashicorp/raft-wal"

	"tribune/impl/base/system"
)

// A full disk loses no data: the log ends with the last complete write, as after a crash, and the
// state machine keeps its state. So after a write that failed for lack of space, the Node is closed
// and, once there is space, opened again in the same process. The same goes for a lack of file descriptors.

const (
	spaceProbeFile = "room"  // written to test for free space
	minFreeBytes   = 1 << 20 // bytes that must be free
)

// IsDiskFull reports whether an error means a full disk.
func IsDiskFull(err error) bool { return system.IsDiskFull(err) }

// IsRotationFailure reports whether a write failed because the log's next segment could not be created. That happens
// in the background, and raft-wal only logs the cause, which may have passed since. Reopen completes the rotation.
func IsRotationFailure(err error) bool { return errors.Is(err, wal.ErrSealed) }

// CheckFreeSpace writes a probe file, and returns an error if that fails. Pass the error to IsDiskFull to detect a
// full disk. The error of a failed log write does not always show that cause: if raft-wal fails to create its next
// segment in the background, the next write gets a different error.
func (n *Node) CheckFreeSpace() (err error) {
	name := filepath.Join(n.config.Dir, spaceProbeFile)
	f, err := system.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return fmt.Errorf("test for free disk space: %w", err)
	}
	defer func() { err = errors.Join(err, f.Close(), system.Remove(name)) }()
	if _, err := f.Write(make([]byte, minFreeBytes)); err != nil {
		return fmt.Errorf("test for free disk space: %w", err)
	}
	return f.Sync()
}

// Reopen returns a new Node that continues with the disk and the state machine of the closed Node n, and
// uses stream for its connections.
func (n *Node) Reopen(stream raft.StreamLayer) (*Node, error) {
	if err := n.CheckFreeSpace(); err != nil {
		return nil, err
	}
	n.callsMu.Lock()
	c := n.config
	n.callsMu.Unlock()
	c.Stream = stream
	return open(c, n)
}
