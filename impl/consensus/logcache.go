package consensus

import (
	"sync"

	"github.com/hashicorp/raft"
)

// cachedEntries limits the entries in a logCache.
const cachedEntries = 512

// logCache keeps the end of a log in memory, for replication. raft.LogCache limits only the number of entries.
type logCache struct {
	raft.LogStore
	maxBytes int // the newest entry is kept whatever its size

	mu    sync.RWMutex
	tail  []*raft.Log // with consecutive indexes
	bytes int
}

var _ raft.MonotonicLogStore = (*logCache)(nil)

// IsMonotonic tells raft that the log allows no gaps.
func (*logCache) IsMonotonic() bool { return true }

// GetLog implements raft.LogStore.
func (c *logCache) GetLog(index uint64, l *raft.Log) error {
	if cached := c.find(index); cached != nil {
		*l = *cached
		return nil
	}
	return c.LogStore.GetLog(index, l)
}

func (c *logCache) find(index uint64) *raft.Log {
	c.mu.RLock()
	defer c.mu.RUnlock()
	if len(c.tail) == 0 || index < c.tail[0].Index || index > c.tail[len(c.tail)-1].Index {
		return nil
	}
	return c.tail[index-c.tail[0].Index]
}

// StoreLog implements raft.LogStore.
func (c *logCache) StoreLog(l *raft.Log) error { return c.StoreLogs([]*raft.Log{l}) }

// StoreLogs implements raft.LogStore.
func (c *logCache) StoreLogs(logs []*raft.Log) error {
	if err := c.LogStore.StoreLogs(logs); err != nil {
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, l := range logs {
		for len(c.tail) > 0 && !c.fits(l) {
			c.bytes -= len(c.tail[0].Data)
			c.tail[0] = nil
			c.tail = c.tail[1:]
		}
		entry := *l // l may be part of raft's future, which also holds the command's response
		c.tail = append(c.tail, &entry)
		c.bytes += len(l.Data)
	}
	return nil
}

// fits reports whether l can be appended to the tail, which is not empty.
func (c *logCache) fits(l *raft.Log) bool {
	follows := l.Index == c.tail[len(c.tail)-1].Index+1
	return follows && len(c.tail) < cachedEntries && c.bytes+len(l.Data) <= c.maxBytes
}

// DeleteRange implements raft.LogStore.
func (c *logCache) DeleteRange(first, last uint64) error {
	c.mu.Lock()
	c.tail = nil
	c.bytes = 0
	c.mu.Unlock()
	return c.LogStore.DeleteRange(first, last)
}
