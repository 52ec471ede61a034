package acl

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"

	"tribune/impl/api"
)

// ReservedPrefix is the prefix of the IDs of all built-in ACL objects.
const ReservedPrefix = "00000000-0000-0000-0000-0000000000"

// A clause is a built-in rule together with the resource and name to which it applies.
type clause struct {
	resource Resource
	scope    scope
	name     string // may contain nameVariable
	rule
}

const nameVariable = "{{.Name}}"

// grantAll grants a level on a whole resource.
func grantAll(r Resource, l Level) clause {
	if r.named() {
		return clause{r, prefix, "", rule{level: l}}
	}
	return clause{r, exact, "", rule{level: l}}
}

// grantNamed grants Write on the name that consists of a template's argument and suffix.
func grantNamed(r Resource, suffix string) clause {
	return clause{r, exact, nameVariable + suffix, rule{level: Write}}
}

func (c clause) nameFor(argument string) string {
	return strings.Replace(c.name, nameVariable, argument, 1)
}

// format returns clauses in HCL.
func format(clauses []clause, argument string) string {
	var b strings.Builder
	for _, c := range clauses {
		keyword := c.resource.String()
		if !c.resource.named() {
			fmt.Fprintf(&b, "\n%s = %q", keyword, c.level)
			continue
		}
		if c.scope == prefix {
			keyword += "_prefix"
		}
		fmt.Fprintf(&b, "\n%s %q {\n\tpolicy = %q\n", keyword, c.nameFor(argument), c.level)
		if c.intentions != unset {
			fmt.Fprintf(&b, "\tintentions = %q\n", c.intentions)
		}
		b.WriteString("}")
	}
	return b.String()
}

// BuiltinPolicies returns the policies that every cluster with ACLs has.
func BuiltinPolicies() []api.ACLPolicy {
	everything := func(l Level) string {
		var clauses []clause
		for _, r := range []Resource{ACL, Agent, Event, Key, Keyring, Node, Operator, Mesh, Peering, Query, Service, Session} {
			c := grantAll(r, l)
			if r == Service {
				c.intentions = l
			}
			clauses = append(clauses, c)
		}
		return format(clauses, "")
	}
	return []api.ACLPolicy{{
		ID: api.ACLManagementPolicyID, Name: "global-management", Rules: everything(Write),
		Description: "A built-in policy that grants read and write access to all Consul features",
	}, {
		ID: api.ACLReadOnlyPolicyID, Name: "builtin/global-read-only", Rules: everything(Read),
		Description: "A built-in policy that grants read-only access to all Consul features",
	}}
}

// A Template is a built-in set of rules for a common purpose (Consul API: Templated Policies).
type Template struct {
	ID          string
	Name        string
	Description string
	clauses     []clause
}

// The templates behind service and node identities.
const (
	ServiceTemplate = "builtin/service"
	NodeTemplate    = "builtin/node"
)

// Templates returns all templates. Their descriptions are Consul's, verbatim, and are part of the API.
func Templates() []Template {
	const gives = "Gives the token or role permissions "
	return []Template{{
		ReservedPrefix + "03", ServiceTemplate,
		gives + "to register a service and discover services in the Consul catalog. It also gives the specified " +
			"service's sidecar proxy the permission to discover and route traffic to other services.",
		[]clause{
			grantNamed(Service, ""), grantNamed(Service, "-sidecar-proxy"),
			grantAll(Service, Read), grantAll(Node, Read),
		},
	}, {
		ReservedPrefix + "04", NodeTemplate,
		gives + "for a register an agent/node into the catalog. A node is typically a consul agent but can also be " +
			"a physical server, cloud instance or a container.",
		[]clause{grantNamed(Node, ""), grantAll(Service, Read)},
	}, {
		ReservedPrefix + "05", "builtin/dns", gives + "for the Consul DNS to query services in the network.",
		[]clause{grantAll(Node, Read), grantAll(Service, Read), grantAll(Query, Read)},
	}, {
		ReservedPrefix + "06", "builtin/nomad-server", gives + "required for integration with a nomad server.",
		[]clause{grantAll(ACL, Write), grantAll(Agent, Read), grantAll(Node, Read), grantAll(Service, Write)},
	}, {
		ReservedPrefix + "08", "builtin/api-gateway", gives + "for a Consul api gateway",
		[]clause{grantAll(Mesh, Read), grantAll(Node, Read), grantAll(Service, Read), grantNamed(Service, "")},
	}, {
		ReservedPrefix + "09", "builtin/nomad-client", gives + "required for integration with a nomad client.",
		[]clause{grantAll(Agent, Read), grantAll(Node, Read), grantAll(Service, Write), grantAll(Key, Read)},
	}}
}

// FindTemplate returns the template with the given name.
func FindTemplate(name string) (Template, bool) {
	for _, t := range Templates() {
		if t.Name == name {
			return t, true
		}
	}
	return Template{}, false
}

// TakesName reports whether the template needs the variable Name.
func (t Template) TakesName() bool {
	return slices.ContainsFunc(t.clauses, func(c clause) bool { return strings.Contains(c.name, nameVariable) })
}

// Source returns the template's rules with a placeholder for the name.
func (t Template) Source() string { return format(t.clauses, nameVariable) }

// Schema returns the JSON schema of the template's variables, or "" if it has none.
func (t Template) Schema() string {
	if !t.TakesName() {
		return ""
	}
	return `{"type":"object","properties":{"name":{"type":"string","minLength":1}},"required":["name"]}`
}

// Policy returns the policy that the template stands for, for display.
func (t Template) Policy(argument string) api.ACLPolicy {
	rules := format(t.clauses, argument)
	hash := sha256.Sum256([]byte(rules))
	id := hex.EncodeToString(hash[:16])
	return api.ACLPolicy{
		ID: id, Name: "synthetic-policy-" + id, Rules: rules, Hash: hash[:],
		Description: "synthetic policy generated from templated policy: " + t.Name,
	}
}

// An instance is a template with its argument.
type instance struct {
	Template
	argument    string
	datacenters []string
}

// instances lists the identities and templated policies of g. It skips unknown templates, which
// restored or replicated data may name.
func instances(g api.ACLGrants) []instance {
	var all []instance
	add := func(template, argument string, datacenters ...string) {
		if t, ok := FindTemplate(template); ok {
			all = append(all, instance{t, argument, datacenters})
		}
	}
	for _, s := range g.ServiceIdentities {
		add(ServiceTemplate, s.ServiceName, s.Datacenters...)
	}
	for _, n := range g.NodeIdentities {
		add(NodeTemplate, n.NodeName, n.Datacenter)
	}
	for _, p := range g.TemplatedPolicies {
		add(p.TemplateName, Argument(p), p.Datacenters...)
	}
	return all
}

// Argument returns the value of a templated policy's variable Name, or "" if it has none.
func Argument(p api.ACLTemplatedPolicy) string {
	if p.TemplateVariables == nil {
		return ""
	}
	return p.TemplateVariables.Name
}

// ImplicitGrants returns what the identities and templated policies of g grant. The rules are built
// directly rather than parsed, so no name can inject a rule.
func ImplicitGrants(g api.ACLGrants) []Grant {
	var grants []Grant
	for _, inst := range instances(g) {
		rules := &Rules{}
		for _, c := range inst.clauses {
			rules.add(c.resource, c.scope, c.nameFor(inst.argument), c.rule)
		}
		grants = append(grants, Grant{rules, inst.datacenters})
	}
	return grants
}

// ImplicitPolicies returns the grants of ImplicitGrants in the form of policies, for display.
func ImplicitPolicies(g api.ACLGrants) []api.ACLPolicy {
	var policies []api.ACLPolicy
	for _, inst := range instances(g) {
		p := inst.Policy(inst.argument)
		p.Datacenters = inst.datacenters
		policies = append(policies, p)
	}
	return policies
}

// ValidPolicyName reports whether name is a valid name, or two of them with a slash in between.
func ValidPolicyName(name string) bool {
	first, second, slash := strings.Cut(name, "/")
	return ValidName(first) && (!slash || ValidName(second))
}

// ValidName reports whether name consists of one or more letters, digits, '-' and '_', as those of roles do.
func ValidName(name string) bool {
	return name != "" && strings.Trim(name, "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_") == ""
}

// ValidIdentityName reports whether name is valid for a service or node identity: 1 to 256
// lower-case letters, digits, '-' and '_', with a letter or digit at each end.
func ValidIdentityName(name string) bool {
	return name != "" && len(name) <= 256 && strings.Trim(name, "-_") == name &&
		strings.Trim(name, "abcdefghijklmnopqrstuvwxyz0123456789-_") == ""
}

// CheckArgument returns an error if the template needs a name and argument is not a valid one.
func (t Template) CheckArgument(argument string) error {
	switch {
	case !t.TakesName() || ValidIdentityName(argument):
		return nil
	case argument == "":
		return fmt.Errorf("validation error for templated policy %q: name is required", t.Name)
	}
	return fmt.Errorf("validation error for templated policy %q: %q is an invalid name. Only lowercase "+
		"alphanumeric characters, '-' and '_' are allowed", t.Name, argument)
}
