package apimodel

import (
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"time"

	"tribune/scenarios/model/aclmodel"
	"tribune/scenarios/model/jsondiff"
)

// A caller is a token with few permissions. Its accessor and secret are fixed, although the token is changed, deleted
// and created again. The zero caller is the management token.
type caller struct{ accessor, secret string }

var (
	anonymous = caller{"00000000-0000-0000-0000-000000000002", "anonymous"}
	callers   = []caller{
		{"ca000001-0000-4000-8000-000000000000", "5e000001-0000-4000-8000-000000000000"},
		{"ca000002-0000-4000-8000-000000000000", "5e000002-0000-4000-8000-000000000000"},
		{"ca000003-0000-4000-8000-000000000000", "5e000003-0000-4000-8000-000000000000"},
	}
)

// callerWith returns the caller with an accessor, or else the management token.
func callerWith(accessor string) caller {
	for _, c := range append([]caller{anonymous}, callers...) {
		if c.accessor == accessor {
			return c
		}
	}
	return caller{}
}

// sign returns the signature of a write that c sends.
func (c caller) sign(signature string) string {
	if c.accessor == "" || signature == "" {
		return signature
	}
	return signature + " with the token " + c.accessor
}

// access is what a token may do in one state. The zero value allows everything.
type access struct {
	accessor string // empty for the management token
	unknown  bool   // the token does not exist, or has expired
	rules    aclmodel.Rules
	settings ACLSettings
	sources  []indexes // of the token, and of the roles and policies that it links to
}

// String describes the token for a violation.
func (a access) String() string {
	if a.unknown {
		return "the token does not exist"
	}
	return "the token's rules are [" + jsondiff.Abbreviate(a.rules.String()) + "]"
}

// resolveSecret returns the access of a secret at a time. The empty secret is that of the management token.
func (s state) resolveSecret(secret string, now time.Time, settings ACLSettings) access {
	switch secret {
	case "":
		return access{}
	case anonymous.secret:
		return access{accessor: anonymous.accessor, settings: settings}
	}
	for _, t := range s.tokens {
		if t.SecretID != secret || t.expired(now) {
			continue
		}
		a := access{accessor: t.AccessorID, settings: settings}
		a.add(s, t.grants, t.indexes)
		for _, l := range t.Roles {
			a.add(s, s.roles[l.ID].grants, s.roles[l.ID].indexes)
		}
		return a
	}
	return access{unknown: true}
}

// add adds the grants of a token or a role.
func (a *access) add(s state, g grants, source indexes) {
	a.sources = append(a.sources, source)
	for _, l := range g.Policies {
		p := s.policies[l.ID]
		if a.sources = append(a.sources, p.indexes); len(p.Datacenters) == 0 || slices.Contains(p.Datacenters, datacenter) {
			a.rules = append(a.rules, p.rules...)
		}
	}
	for _, i := range g.ServiceIdentities {
		a.addTemplate(aclmodel.ServiceTemplate, i.ServiceName, i.Datacenters[0])
	}
	for _, i := range g.NodeIdentities {
		a.addTemplate(aclmodel.NodeTemplate, i.NodeName, i.Datacenter)
	}
	for _, p := range g.TemplatedPolicies {
		a.addTemplate(p.TemplateName, p.TemplateVariables.Name, p.Datacenters[0])
	}
}

// addTemplate adds the rules of a template, unless they are limited to another datacenter.
func (a *access) addTemplate(template, name, onlyIn string) {
	if onlyIn == "" || onlyIn == datacenter {
		a.rules = append(a.rules, aclmodel.Template(template, name)...)
	}
}

type permission = aclmodel.Permission

func toRead(resource, name string) permission {
	return permission{Resource: resource, Name: name, Level: aclmodel.Read}
}

func toWrite(resource, name string) permission {
	return permission{Resource: resource, Name: name, Level: aclmodel.Write}
}

// allows reports whether the token has all the permissions.
func (a access) allows(all ...permission) bool { return len(a.missing(all)) == 0 }

func (a access) missing(all []permission) (missing []permission) {
	for _, p := range all {
		if a.accessor != "" && !a.rules.Allow(p, a.settings.DefaultAllow) {
			missing = append(missing, p)
		}
	}
	return missing
}

const (
	textDenied = "Permission denied"
	textHidden = "<hidden>"
)

// deny returns the response to a request whose token lacks permissions. It may name any of them.
func deny(missing []permission) response {
	r := response{status: http.StatusForbidden}
	for _, p := range missing {
		text := fmt.Sprintf("lacks permission '%s:%v'", p.Resource, p.Level)
		if p.Name != "" {
			text += " on " + strconv.Quote(p.Name)
		}
		r.otherTexts = append(r.otherTexts, text)
	}
	r.text, r.otherTexts = r.otherTexts[0], r.otherTexts[1:]
	return r
}

// redact returns a secret as the token sees it.
func (a access) redact(secret string) string {
	if secret != "" && !a.allows(toWrite("acl", "")) {
		return textHidden
	}
	return secret
}

// A row is an item of a list that ACLs filter.
type row interface {
	// toSee returns the permissions that are needed to see the row.
	toSee() []permission
}

// sees reports whether the token may see a row, and otherwise marks the response as filtered.
func (s *step) sees(r row) bool {
	allowed := s.access.allows(r.toSee()...)
	s.filtered = s.filtered || !allowed
	return allowed
}

// visible removes the rows that the token may not see.
func visible[Row row](s *step, all []Row) []Row {
	return slices.DeleteFunc(all, func(r Row) bool { return !s.sees(r) })
}
