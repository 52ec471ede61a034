package tour

import (
	"fmt"
	"slices"
)

// neighbour returns the datacenter that follows another, in a circle.
func (t *Tour) neighbour(dc *datacenter) *datacenter {
	return t.datacenters[(slices.Index(t.datacenters, dc)+1)%len(t.datacenters)]
}

// otherDatacenters writes to each other datacenter, and reads from there through each agent.
func otherDatacenters(v *visit) {
	service := "tour-from-" + v.dc.name
	for _, other := range v.datacenters {
		if other == v.dc {
			continue
		}
		mark := v.mark()
		key := "/v1/kv/tour/from/" + v.dc.name + "?raw&dc=" + other.name
		v.must("PUT "+key, mark, v.dc.last())
		v.expect(key, mark, append([]string{other.first()}, v.dc.agents...)...)
		instance := fmt.Sprintf(`{"Node": "ext-from-%s", "Address": "192.0.2.3", "Service": {"Service": %q}}`, v.dc.name, service)
		v.must("PUT /v1/catalog/register?dc="+other.name, instance, v.dc.first())
		v.expectAddress(service+".service."+other.name+".consul.", v.dc.last())
		v.expect("/v1/catalog/datacenters", other.name, v.dc.last())
	}
}
