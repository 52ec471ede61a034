package gossip

import "tribune/impl/api"

// Deprecated: Use [ServerOf].
func ServerAddress(m api.Member, datacenter string) (address string, ok bool) {
	s, ok := ServerOf(m, datacenter)
	return s.Address, ok
}
