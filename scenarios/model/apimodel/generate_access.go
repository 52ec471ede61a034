package apimodel

import (
	"cmp"
	"net/http"
	"strings"
	"time"

	"tribune/scenarios/model/aclmodel"
)

// caller picks the token of a request: half of the time the management token, else mostly one that exists.
func (g *Generator) caller() caller {
	switch c := pick(g, callers...); {
	case !g.features.ACLs || g.oneIn(2):
		return caller{}
	case g.oneIn(20):
		return anonymous
	case g.issued[c] || g.oneIn(10):
		return c
	}
	return caller{}
}

// manageCaller generates a write that creates the token of a caller or changes what it may do. The requests of
// writeACL do so too, and delete such tokens, but too rarely to keep them useful.
func (g *Generator) manageCaller() request {
	c := pick(g, callers...)
	switch {
	case len(g.ids["policy"]) < 2:
		return g.writePolicy(aclTarget{kind: "policy"})
	case g.issued[c] && g.oneIn(2):
		return g.writePolicy(aclTarget{kind: "policy", id: g.id("policy")})
	}
	w := tokenWrite{aclTarget: aclTarget{kind: "token"}, token: token{Description: g.unique()}}
	w.grants = rarely(g, 3, g.builtinGrants(), grants{})
	w.Policies = append(w.Policies, link{ID: g.id("policy")})
	switch n := g.rng.IntN(4); {
	case n == 0:
		w.Policies = append(w.Policies, link{ID: g.id("policy")})
	case n == 1 && len(g.ids["role"]) > 0:
		w.Policies, w.Roles = rarely(g, 2, nil, w.Policies), []link{{ID: g.id("role")}}
	}
	if g.issued[c] {
		w.id = c.accessor
		return w
	}
	w.AccessorID, w.SecretID, w.ExpirationTTL = c.accessor, c.secret, duration(rarely(g, 3, time.Minute, 0))
	return w
}

// builtinGrants generates one identity or templated policy, which may be limited to a datacenter.
func (g *Generator) builtinGrants() grants {
	in := pick(g, scope{}, scope{datacenter}, scope{"dc2"})
	service, node := pick(g, serviceNames...), NodePrefix+pick(g, nodeNames...)
	return pick(g,
		grants{ServiceIdentities: []serviceIdentity{{service, in}}},
		grants{NodeIdentities: []nodeIdentity{{node, cmp.Or(in[0], datacenter)}}},
		grants{TemplatedPolicies: []templatedPolicy{{aclmodel.ServiceTemplate, templateVariables{service}, in}}},
		grants{TemplatedPolicies: []templatedPolicy{{aclmodel.NodeTemplate, templateVariables{node}, in}}},
		grants{TemplatedPolicies: []templatedPolicy{{aclmodel.DNSTemplate, templateVariables{}, in}}},
	)
}

// learnCallers notes which callers have a token.
func (g *Generator) learnCallers(o Op) {
	says := func(text string) bool { return strings.Contains(string(o.Body), text) }
	switch w, isTokenWrite := o.request.(tokenWrite); {
	case o.caller != caller{} && o.Status == http.StatusForbidden && says(noToken().text):
		delete(g.issued, o.caller)
	case isTokenWrite && says("Cannot find token"):
		delete(g.issued, callerWith(w.id))
	case isTokenWrite && (o.Status == http.StatusOK || says("AccessorID is already in use")):
		g.issued[callerWith(w.AccessorID)] = true
	}
}

func (g *Generator) writePolicy(t aclTarget) policyWrite {
	p := policy{Name: g.aclName(), Description: g.unique(), rules: rarely(g, 20, nil, g.rules())}
	p.Rules = p.rules.String()
	p.Datacenters = rarely(g, 4, pick(g, []string{datacenter}, []string{"dc2", datacenter}, []string{"dc2"}), nil)
	return policyWrite{t, p}
}

var (
	namedResources   = []string{"key", "node", "service", "session", "query"}
	unnamedResources = []string{"acl", "operator", "mesh", "keyring"}
)

// rules generates a policy. For most resources it has a wide rule that grants, and narrower ones that may not.
func (g *Generator) rules() (all aclmodel.Rules) {
	for _, resource := range namedResources {
		if !g.oneIn(5) {
			all = append(all, aclmodel.Rule{Resource: resource, Prefix: true,
				Level: rarely(g, 3, aclmodel.Read, aclmodel.Write)})
		}
		for range g.rng.IntN(4) {
			r := aclmodel.Rule{Resource: resource, Name: g.nameOf(resource), Prefix: g.oneIn(2), Level: g.level()}
			if letters := []rune(r.Name); r.Prefix && g.oneIn(3) {
				r.Name = string(letters[:len(letters)-1])
			}
			if resource == "key" && g.oneIn(4) {
				r.Level = aclmodel.List
			}
			all = append(all, r)
		}
	}
	for _, resource := range unnamedResources {
		if g.oneIn(2) {
			all = append(all, aclmodel.Rule{Resource: resource, Level: g.level()})
		}
	}
	g.rng.Shuffle(len(all), func(i, k int) { all[i], all[k] = all[k], all[i] })
	return all
}

func (g *Generator) level() aclmodel.Level {
	return pick(g, aclmodel.Read, aclmodel.Write, aclmodel.Deny)
}

// nameOf picks a name that requests use for a resource.
func (g *Generator) nameOf(resource string) string {
	switch resource {
	case "key":
		return g.key()
	case "service":
		return g.serviceName()
	case "query":
		return g.queryName()
	}
	return g.nodeName()
}

func (g *Generator) authorize() request {
	var r authorizeRead
	level := func() aclmodel.Level { return pick(g, aclmodel.Read, aclmodel.Write) }
	for _, resource := range append([]string{"peering"}, unnamedResources...) {
		r = append(r, permission{Resource: resource, Level: level()})
	}
	for range 2 {
		for _, resource := range namedResources {
			r = append(r, permission{Resource: resource, Name: g.nameOf(resource), Level: level()})
		}
		r = append(r, permission{Resource: "key", Name: g.key(), Level: aclmodel.List},
			permission{Resource: "key", Name: g.prefix(), Level: aclmodel.Write, Tree: true})
	}
	return r
}

func (g *Generator) protected() request {
	all := protectedRequests(g.features.ACLs)
	g.nextProtected++
	return all[g.nextProtected%len(all)]
}

func protectedRequests(acls bool) []protected {
	read := func(path string) stateless { return stateless{method: "GET", target: "/v1/" + path, status: 200} }
	all := []protected{
		{read("operator/raft/configuration"), toRead("operator", ""), false},
		{read("operator/autopilot/state"), toRead("operator", ""), false},
		{read("operator/usage"), toRead("operator", ""), false},
		{stateless{"DELETE", "/v1/operator/raft/peer?id=" + unknownID, "", 500, "not found"}, toWrite("operator", ""), false},
		{stateless{"POST", "/v1/operator/raft/transfer-leader?id=" + unknownID, "", 500, "Could not find address"},
			toWrite("operator", ""), false},
		{read("agent/connect/ca/leaf/" + serviceNames[0]), toWrite("service", serviceNames[0]), true},
	}
	if acls {
		all = append(all,
			protected{read("snapshot"), toWrite("acl", ""), false},
			protected{read("acl/templated-policies"), toRead("acl", ""), true})
	}
	return all
}
