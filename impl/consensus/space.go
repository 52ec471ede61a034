package consensus

import (
	"errors"
	"fmt"
	"os"
	"path"
	"syscall"

	"github.com/hashicorp/raft"
)

// A full disk loses no data: the log ends with the last complete write, as after a crash, and the
// state machine keeps its state. So after a failed write the Node is closed and, once there is
// space, opened again in the same process.

const (
	spaceProbeFile = "room"  // written to test for free space
	minFreeBytes   = 1 << 20 // bytes that must be free
)

// IsDiskFull reports whether an error means a full disk.
func IsDiskFull(err error) bool {
	return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT)
}

// CheckFreeSpace returns an error if the disk accepts no more data. IsDiskFull distinguishes a lack
// of space from other causes. (The log's own error does not: raft-wal begins its next file in the background,
// and its caller gets another error.)
func (n *Node) CheckFreeSpace() (err error) {
	c := n.config
	name := path.Join(c.Dir, spaceProbeFile)
	f, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return fmt.Errorf("test for free disk space: %w", err)
	}
	defer func() { err = errors.Join(err, f.Close(), os.Remove(name)) }()
	if _, err := f.Write(make([]byte, minFreeBytes)); err != nil {
		return fmt.Errorf("test for free disk space: %w", err)
	}
	return f.Sync()
}

// Reopen restarts the server's part after the Node was closed, with its former state. The stream
// carries the connections from now on.
func (n *Node) Reopen(stream raft.StreamLayer) (*Node, error) {
	if err := n.CheckFreeSpace(); err != nil {
		return nil, err
	}
	c := n.config
	c.Stream = stream
	return open(c, n)
}
