package format

import (
	"fmt"

	"tribune/scenarios/spec"
)

func (c *checker) datacenters() {
	all := c.scenario.Datacenters
	if len(all) == 0 {
		return
	}
	if len(all) == 1 || len(all) > spec.MaxDatacenters {
		c.fail("datacenters", "datacenters: list 2 to %d, not %d; topology describes the first one",
			spec.MaxDatacenters, len(all))
	}
	if all[0].Servers != 0 {
		c.fail("datacenters[0].servers",
			"datacenters[0].servers: topology.servers sets the number of servers in the first datacenter")
	}
	var regions []string
	if cloud := c.scenario.Cloud(); cloud != nil {
		regions = cloud.Regions()
	} else {
		for _, cloud := range spec.Clouds() {
			regions = append(regions, cloud.Regions()...)
		}
	}
	for i, dc := range all {
		c.oneOf(fmt.Sprintf("datacenters[%d].region", i), dc.Region, regions)
		c.between(fmt.Sprintf("datacenters[%d].servers", i), dc.Servers, 0, 21)
	}
}
