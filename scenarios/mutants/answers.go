package mutants

import "slices"

// answerMutants returns bugs that the agent once had in the ACL filters of its reads and in its DNS answers.
func answerMutants() []Mutant {
	const aclScenario, dnsScenario = "acl-revocation.yaml", "agent-model.yaml"
	return slices.Concat(
		fromEdits([]edit{
			{
				"services-of-hidden-nodes", "access control", "catalog-model.yaml",
				"`/v1/catalog/services` shows the services and tags of nodes that the token may not read",
				"fsm/authz/read.go", "visible := a.Allows(acl.Node, acl.Read, node) && ", "visible := ",
			},
			{
				"respelled-node-wakes-nobody", "access control", "catalog-model.yaml",
				"the index of `/v1/catalog/services` stays when a new spelling of a node hides or reveals its services",
				"server/catalog.go", "index = max(index, nodesIndex)", "index = max(index, min(nodesIndex, 1))",
			},
			{
				"nameless-query-explained", "access control", "catalog-model.yaml",
				"explaining a prepared query without a name needs no permission",
				"server/query.go", "authz.CheckQueryExplain(", "authz.CheckQueryRead(",
			},
			{
				"header-tells-hidden-health", "access control", "catalog-model.yaml",
				"with `?passing`, the header of a filtered result tells whether a hidden instance is healthy",
				"server/catalog.go", " && authz.HealthVisible(c.Permissions, &n)\n", "\n",
			},
		}),
		escaping("all decisions stay right, and no check measures the work to resolve a token",
			edit{
				"policy-parsed-per-token", "access control", aclScenario,
				"a client agent parses and keeps a policy once for each token that has it",
				"client/aclcache/aclcache.go", "acl.CompileWith(c.config.Env, id, c.policies.parse)",
				"acl.Compile(c.config.Env, id)",
			}),
		fromEdits([]edit{
			{
				"srv-ignores-tagged-address", "DNS", dnsScenario,
				"SRV and ANY answers ignore the tagged addresses `lan_ipv6` and `lan_ipv4`",
				"dns/datacenter.go", `return cmp.Or(tagged("lan_ipv6"), tagged("lan_ipv4"), primary)`, "return primary",
			},
			{ // Release 0.8.0 had this one.
				"metadata-displaces-instances", "DNS", dnsScenario,
				"a large SRV answer leaves out instances, and keeps the metadata of the other nodes",
				"dns/fit.go", "	if p.fill(entries) {\n",
				"	whole, _ := withMetadata(entries, math.MaxInt32)\n" +
					"	if p.fillMost(len(whole), func(n int) []entry { return whole[:n] }) > 0 || p.fill(entries) {\n",
			},
			{ // Release 0.9.0 had this one.
				"default-port-ignored", "DNS", dnsScenario,
				"a service with `ports` has port 0 instead of its default port",
				"api/mesh.go", "if p.Default && p.Valid() {", "if p.Default && !p.Valid() {",
			},
			{
				"named-port-ignored", "DNS", dnsScenario,
				"the SRV records for the name of a port have the default port",
				"dns/lookup.go", "			n.Service.Port = n.Service.Ports[i].Port\n", "",
			},
			{
				"ptr-with-node-ttl", "DNS", dnsScenario,
				"PTR records have the TTL of `node_ttl` instead of 0",
				"dns/reverse.go", "dns.TypePTR, 0)", "dns.TypePTR, r.NodeTTL)",
			},
			{
				"reverse-name-refused", "DNS", dnsScenario,
				"a question about a reverse name is refused unless its type is PTR or ANY",
				"dns/handle.go", "ip, ok := parseReverseName(r.name); ok {",
				"ip, ok := parseReverseName(r.name); ok && (r.q.Qtype == dns.TypePTR || r.q.Qtype == dns.TypeANY) {",
			},
			{
				"address-name-needs-datacenter", "DNS", dnsScenario,
				"a `HEX.addr` name does not exist if labels other than a datacenter follow",
				"dns/question.go", "p.parsePrefix(address, labels[:i])", "p.parseLabels(address, labels[:i], labels[i+1:])",
			},
			{
				"alias-without-metadata", "DNS", dnsScenario,
				"the answer for a node whose address is a host name lacks the TXT records of its metadata",
				"dns/answer.go", "rep.entries = []entry{r.alias(host.name, r.NodeTTL)}",
				"return reply{entries: []entry{r.alias(host.name, r.NodeTTL)}}",
			},
			{
				"no-cname-beside-other-family", "DNS", dnsScenario,
				"an instance with an IPv6 address hides another's host name from A questions, and likewise for AAAA",
				"dns/answer.go", `if len(listed) == 0 && hostName != "" {`,
				`if hostName != "" && !slices.ContainsFunc(instances, func(n api.CheckServiceNode) bool {
			loc, _ := r.location(n)
			return loc.ip.IsValid()
		}) {`,
			},
			{
				"unknown-status-is-critical", "DNS", dnsScenario,
				"a check with a status such as `unknown` takes its instance out of DNS",
				"api/health/health.go", "	case api.HealthCritical:\n		return 2\n	}\n	return 1\n",
				"	case api.HealthWarning:\n		return 1\n	}\n	return 2\n",
			},
			{
				"unknown-dns-token-refused", "DNS", dnsScenario,
				"with an unknown `dns` token, lookups get REFUSED instead of SERVFAIL, and nothing is logged",
				"dns/handle.go", "	r.config.Logger.Warn(\"DNS lookup failed\"",
				"	if fault.Of(err) == fault.Denied {\n		return reply{rcode: dns.RcodeRefused}\n	}\n" +
					"	r.config.Logger.Warn(\"DNS lookup failed\"",
			},
		}),
		escaping("the answers stay the same, and no check measures the work for them",
			edit{
				"all-records-built", "DNS", dnsScenario,
				"the records of all instances are built, though only a few are sent",
				"dns/fit.go", "room < 0 || len(entries) > count {", "room < 0 && len(entries) > count && false {",
			}),
	)
}
