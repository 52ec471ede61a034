package catalog

import (
	"net/netip"

	"tribune/impl/api"
	"tribune/impl/store"
)

// NodesAt is Nodes for the nodes with an IP address, in any notation.
func NodesAt(tx *store.Txn, ws store.WatchSet, ip string, meta map[string]string) (uint64, []api.Node, error) {
	return nodesBy(tx, ws, meta, "address", canonicalIP(ip))
}

// InstancesAt is AllInstances for the instances that have an IP address of their own.
func InstancesAt(tx *store.Txn, ws store.WatchSet, ip string,
	meta map[string]string) (uint64, []api.CatalogService, error) {
	return instancesBy(tx, ws, meta, "address", canonicalIP(ip))
}

// canonicalIP returns the key of an IP address in the index, and "" for a host name.
func canonicalIP(address string) string {
	ip, err := netip.ParseAddr(address)
	if err != nil {
		return ""
	}
	return ip.Unmap().WithZone("").String()
}
