package leader

import (
	"maps"
	"sync"

	"tribune/impl/api"
	"tribune/impl/fsm/catalog"
	"tribune/impl/gossip"
	"tribune/impl/store"
)

// clones remembers which of several agents with one node ID had it first. The catalog alone does not tell: a clone takes
// the ID there while the original restarts.
type clones struct {
	mu        sync.Mutex
	originals map[string]string // names by node ID
}

// record notes the originals among live members that share an ID, and forgets those that have no clone any more.
func (c *clones) record(tx *store.Txn, members []api.Member) {
	c.mu.Lock()
	defer c.mu.Unlock()
	alive := make(map[string]int, len(members)) // by node ID
	cloned := map[string]bool{}
	for _, m := range members {
		id := m.Tags["id"]
		if m.Status == gossip.StatusAlive {
			alive[id]++
		}
		if original := c.originals[id]; original != "" && original != m.Name {
			cloned[id] = true
		}
	}
	maps.DeleteFunc(c.originals, func(id, _ string) bool { return !cloned[id] })
	for _, m := range members {
		id := m.Tags["id"]
		if id == "" || alive[id] < 2 || c.originals[id] != "" {
			continue
		}
		if node, err := catalog.Find(tx, m.Name); err == nil && node != nil && node.Node == m.Name && node.ID == id {
			c.originals[id] = m.Name
		}
	}
}

// split separates the clones of live originals from the other members.
func (c *clones) split(members []api.Member) (others, clones []api.Member) {
	c.mu.Lock()
	defer c.mu.Unlock()
	present := map[string]bool{} // by node ID
	for _, m := range members {
		if id := m.Tags["id"]; m.Status == gossip.StatusAlive && c.originals[id] == m.Name {
			present[id] = true
		}
	}
	for _, m := range members {
		if id := m.Tags["id"]; present[id] && c.originals[id] != m.Name {
			clones = append(clones, m)
		} else {
			others = append(others, m)
		}
	}
	return others, clones
}
