// Package dns is the DNS server of an agent: Consul's DNS interface, by default on port 8600 (Consul
// documentation: DNS interface; DNS parameters of the configuration).
//
// These names are answered. DOMAIN is "consul." by default; DC is a datacenter, which may be written
// DC.dc, or left out for the agent's own:
//
//	[TAG.]NAME.service.DC.DOMAIN        healthy instances of a service
//	_NAME._TAG[.service].DC.DOMAIN      the same (RFC 2782); _tcp matches all instances
//	NAME.service.PORT.port.DC.DOMAIN    those with a named port; also with a tag, or as in RFC 2782
//	NAME.node.DC.DOMAIN                 a node
//	HEX.addr.DC.DOMAIN                  the address encoded by HEX
//	NAME.query.DC.DOMAIN                the result of a prepared query
//	_NAME._tcp.query.DC.DOMAIN          the same
//	DOMAIN                              SOA and NS: the servers
//	...in-addr.arpa., ...ip6.arpa.      the node or the service that has this address
//
// TAG may be several tags, if dns_config.several_tags is set. Other names outside DOMAIN go to the recursors, if there are any.
//
// A question about a service or a node passes through four stages: question.go parses the name; lookup.go
// reads the catalog; answer.go builds the records; fit.go builds a message within the client's limits.
// resolve.go finds the addresses of a host name, and targets.go those of many at once.
// settings.go has the settings that they use, and chooses the TTL.
//
// docs/reference/consul-differences.md lists the intended differences from Consul.
//
// This part may import the parts of impl from server to base, in the order of ARCHITECTURE.md.
package dns
