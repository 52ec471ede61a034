package cache

import (
	"cmp"
	"slices"
	"time"

	"tribune/impl/base/memory"
)

const entryOverhead = 16 << 10 // bytes, mostly of the query that refreshes a result

func entrySize(id string, response any) int { return entryOverhead + len(id) + memory.Size(response) }

// drop removes a result of either kind, if there is one. The caller holds the mutex.
func (c *Cache) drop(id string) {
	if e := c.aging[id]; e != nil {
		c.bytes -= e.size
		delete(c.aging, id)
	}
	if e := c.refreshed[id]; e != nil {
		c.bytes -= e.size
		delete(c.refreshed, id)
		e.stop()
	}
}

// evict drops the least recently read results of a full cache. It frees a quarter, so that it rarely has to sort. A
// result with waiting readers stays: they would fetch it again at once. The caller holds the mutex.
func (c *Cache) evict() {
	if c.bytes <= c.maxBytes {
		return
	}
	type candidate struct {
		id       string
		lastRead time.Time
	}
	var idle []candidate
	for id, e := range c.aging {
		idle = append(idle, candidate{id, e.lastRead})
	}
	for id, e := range c.refreshed {
		if e.readers == 0 {
			idle = append(idle, candidate{id, e.lastRead})
		}
	}
	slices.SortFunc(idle, func(a, b candidate) int { return cmp.Or(a.lastRead.Compare(b.lastRead), cmp.Compare(a.id, b.id)) })
	for _, e := range idle {
		if c.bytes <= c.maxBytes/4*3 {
			return
		}
		c.drop(e.id)
		c.evicted.Inc()
	}
}
