package cluster

import (
	"bytes"
	"cmp"
	"encoding/json"
	"strings"
)

// nodeID returns the ID on a machine's disk, by which operators know a server; "" if there is none.
func (c *Cluster) nodeID(machine string) string {
	return strings.TrimSpace(string(c.World.Node(machine).Disk().Content("/data/node-id")))
}

// raftID returns the ID of a server in its raft group, also while it is down. It differs from the node's ID if the server has
// ever lost its log.
func (c *Cluster) raftID(server string) string {
	if a := c.processes[server]; a != nil {
		return a.Raft().Status().ID
	}
	meta := c.World.Node(server).Disk().Content(raftDir + "/wal/meta.json")
	return cmp.Or(storedRaftID(meta), c.nodeID(server))
}

// storedRaftID returns the ID in the meta file of a raft log; "" if the file is missing or damaged, or has none.
func storedRaftID(meta []byte) string {
	_, body, _ := bytes.Cut(meta, []byte("\n")) // the first line has a checksum
	var decoded struct{ Stable struct{ ServerID []byte } }
	if json.Unmarshal(body, &decoded) != nil {
		return ""
	}
	return string(decoded.Stable.ServerID)
}
