package consensus

import (
	"cmp"
	"time"
)

// Compaction configures when a snapshot replaces the log.
type Compaction struct {
	Threshold uint64        // number of new entries that triggers a snapshot; 0: 16384
	Interval  time.Duration // minimum time between checks of Threshold, at least 5 ms; 0: 30 s
	Trailing  uint64        // number of latest entries that a snapshot leaves in the log; 0: 10240
}

func (c Compaction) withDefaults() Compaction {
	return Compaction{cmp.Or(c.Threshold, 16384), cmp.Or(c.Interval, 30*time.Second), cmp.Or(c.Trailing, 10240)}
}

// SetCompaction changes when snapshots replace the log. A new interval applies after the current one. If
// it is too short, SetCompaction returns an error and changes nothing.
func (n *Node) SetCompaction(c Compaction) error {
	c = c.withDefaults()
	n.reloadMu.Lock()
	defer n.reloadMu.Unlock()
	rc := n.raft.ReloadableConfig()
	rc.SnapshotThreshold = c.Threshold
	rc.SnapshotInterval = c.Interval
	rc.TrailingLogs = c.Trailing
	err := n.raft.ReloadConfig(rc)
	if err == nil {
		n.callsMu.Lock()
		n.config.Compaction = c
		n.callsMu.Unlock()
	}
	return err
}
