package catalog

import (
	"net/netip"

	"tribune/impl/api"
	"tribune/impl/store"
)

// NodesAt is like Nodes, but lists only the nodes whose address is ip, in any notation.
func NodesAt(tx *store.Txn, ws store.WatchSet, ip string, meta map[string]string) (uint64, []api.Node, error) {
	return nodesBy(tx, ws, meta, "address", canonicalIP(ip))
}

// InstancesAt is like AllInstances, but lists only the instances whose service address is ip.
func InstancesAt(tx *store.Txn, ws store.WatchSet, ip string,
	meta map[string]string) (uint64, []api.CatalogService, error) {
	return instancesBy(tx, ws, meta, "address", canonicalIP(ip))
}

// canonicalIP returns the canonical form of an IP address, which is its key in the "address" indexes.
// It returns "" for a host name.
func canonicalIP(address string) string {
	ip, err := netip.ParseAddr(address)
	if err != nil {
		return ""
	}
	return ip.Unmap().WithZone("").String()
}
