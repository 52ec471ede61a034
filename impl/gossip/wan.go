package gossip

import (
	"cmp"
	"fmt"
	"strings"
	"sync"

	"tribune/impl/api"
	"tribune/impl/gossip/position"
)

// tagPool distinguishes the members of the WAN pool from those of a LAN pool, so that a join to the wrong
// port cannot merge the two.
const (
	tagPool = "pool"
	poolWAN = "wan"
)

// SetWAN marks tags as those of a member of the WAN pool.
func SetWAN(tags map[string]string) { tags[tagPool] = poolWAN }

// OnlyWAN is a Config.Admit that refuses all but the servers of a WAN pool.
func OnlyWAN(m api.Member) error {
	if m.Tags[tagPool] != poolWAN || m.Tags[tagRole] != roleServer || !strings.HasSuffix(m.Name,
		"."+m.Tags[tagDatacenter]) {
		return fmt.Errorf("member '%s' belongs to a LAN pool or is not a Tribune server: "+
			"join the WAN port of a server (ports.serf_wan)", m.Name)
	}
	return nil
}

// CoordinateOf returns the last valid coordinate that a member of the WAN pool sent in response to a probe, or
// nil if none is known. For this agent it returns the current coordinate. In a LAN pool it returns nil for other
// members: their coordinates are in the catalog.
func (p *Pool) CoordinateOf(name string) *api.Coordinate {
	if name == p.admission.self {
		return p.Coordinate()
	}
	p.coordinates.mu.Lock()
	defer p.coordinates.mu.Unlock()
	return p.coordinates.byName[name]
}

// coordinateCache holds the coordinates of other members. The zero value keeps nothing.
type coordinateCache struct {
	mu     sync.Mutex
	byName map[string]*api.Coordinate
}

func (c *coordinateCache) put(name string, advertised *position.Advertisement) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.byName != nil {
		c.byName[name] = (*api.Coordinate)(cmp.Or(advertised.Fitted, &advertised.Coordinate))
	}
}

func (c *coordinateCache) forget(name string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.byName, name)
}
