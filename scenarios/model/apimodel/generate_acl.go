package apimodel

import "time"

// tokenIDs serve both as accessors and as secrets, so that they collide.
var tokenIDs = []string{
	"70000001-0000-4000-8000-000000000000", "70000002-0000-4000-8000-000000000000", "70000003-0000-4000-8000-000000000000",
}

func (g *Generator) aclName() string { return Marker + pick(g, "-a", "-b", "-c", "-d", "-e") }

func (g *Generator) link(kind string) link {
	return rarely(g, 4, link{Name: g.aclName()}, link{ID: g.id(kind)})
}

func (g *Generator) grants() grants {
	web, db := serviceIdentity{ServiceName: serviceNames[0]}, serviceIdentity{ServiceName: serviceNames[1]}
	return grants{
		Policies:          pickUpToTwo(g, g.link("policy"), g.link("policy")),
		ServiceIdentities: pickUpToTwo(g, web, db),
		NodeIdentities:    rarely(g, 4, []nodeIdentity{{NodePrefix + "a", rarely(g, 3, "dc2", datacenter)}}, nil),
	}
}

func (g *Generator) writeACL() request {
	t := aclTarget{kind: pick(g, "policy", "role", "token", "token")}
	switch g.rng.IntN(5) {
	case 0:
		d := aclDelete{t.kind, g.id(t.kind)}
		if !g.oneIn(4) {
			g.forget(d.kind, d.id)
		}
		return d
	case 1, 2:
		t.id = g.id(t.kind)
		t.cas = rarely(g, 3, g.index(t.id), 0)
	}
	switch {
	case t.kind == "policy":
		return g.writePolicy(t)
	case t.kind == "role":
		granted := rarely(g, 4, g.builtinGrants(), g.grants())
		return roleWrite{t, role{Name: g.aclName(), Description: g.unique(), grants: granted}}
	case g.oneIn(6):
		return tokenClone{g.id("token"), pick(g, "", g.unique())}
	}
	w := tokenWrite{aclTarget: t, token: token{
		Description: g.unique(), grants: g.grants(), Roles: rarely(g, 2, []link{g.link("role")}, nil), Local: g.oneIn(8),
		SecretID: rarely(g, 5, pick(g, tokenIDs...), ""),
	}}
	if t.id == "" {
		w.AccessorID = rarely(g, 3, pick(g, tokenIDs...), "")
	}
	if t.id == "" && g.oneIn(2) || g.oneIn(15) {
		w.ExpirationTTL = duration(rarely(g, 10, 59*time.Second, time.Minute))
	}
	return w
}

func (g *Generator) readACL() request {
	return pick[request](g,
		aclGet{"policy", g.link("policy")}, aclGet{"role", g.link("role")},
		tokenGet{accessor: g.id("token"), expanded: g.oneIn(3)}, tokenGet{secret: g.id("secret")},
		aclList{collection: "policies"}, aclList{collection: "roles", policy: pick(g, "", g.id("policy"))},
		aclList{collection: "tokens"},
		pick(g, aclList{collection: "tokens", policy: g.id("policy")}, aclList{collection: "tokens", role: g.id("role")},
			aclList{collection: "tokens", service: serviceNames[0]}),
	)
}
