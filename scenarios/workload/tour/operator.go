package tour

import (
	"fmt"
	"time"
)

// coordinates updates the coordinate of an external node, which the leader must store with its next batch.
func coordinates(v *visit) {
	const batchPeriod = 5 * time.Second
	v.must("PUT /v1/catalog/register", `{"Node": "ext-located", "Address": "192.0.2.5"}`, v.dc.first())
	v.marks++
	height := fmt.Sprintf(`"Height":0.%d1`, v.marks)
	v.must("PUT /v1/coordinate/update",
		`{"Node": "ext-located", "Coord": {"Vec": [0, 0, 0, 0, 0, 0, 0, 0], "Error": 1, `+height+`}}`, v.dc.last())
	v.sleep(batchPeriod)
	v.expect("/v1/coordinate/node/ext-located", height, v.dc.last())
	v.expect("/v1/catalog/nodes?near=ext-located", `"Node":"ext-located"`, v.dc.first())
}

// operator makes the reads by which an operator judges a cluster, and saves a snapshot.
func operator(v *visit) {
	const stabilizationTime = 10 * time.Second
	agent := v.dc.last()
	v.expect("/v1/status/leader", ":8300", v.dc.agents...)
	v.expect("/v1/agent/members", `"`+v.cluster.NodeName(v.dc.first())+`"`, agent)
	v.expect("/v1/agent/self", `"`+v.cluster.NodeName(agent)+`"`, agent)
	v.expect("/v1/operator/raft/configuration", `"Leader":true`, agent)
	v.awaitOnce(agent, stabilizationTime+prompt, "healthy servers according to autopilot", func() error {
		return v.get(agent, "/v1/operator/autopilot/health").ok()
	})
	if managesACLs(v.Tour) || !v.cluster.Plan.Scenario.HasACLs() {
		v.must("GET /v1/snapshot", "", agent)
	}
}
