package cli

import (
	"cmp"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"maps"
	"slices"
	"strings"

	capi "github.com/hashicorp/consul/api"
)

// aclOutput is a command invocation together with its flags for printing ACL objects.
type aclOutput struct {
	*call
	json, meta bool
}

func aclOutputFlags(f *flag.FlagSet, c *call) *aclOutput {
	o := &aclOutput{call: c}
	f.BoolVar(&o.meta, "meta", false, "show metadata, such as hashes and indexes")
	// Validate while parsing: failing after a bootstrap has succeeded would lose its secret.
	f.Func("format", "`FORMAT` of the output: pretty (default) or json", func(format string) error {
		if o.json = format == "json"; !o.json && format != "pretty" {
			return errors.New("expected pretty or json")
		}
		return nil
	})
	return o
}

func printACL[T any](o *aclOutput, v T, format func(aclText, T)) error {
	if o.json {
		e := json.NewEncoder(o.Stdout)
		e.SetIndent("", "    ")
		return e.Encode(v)
	}
	var b strings.Builder
	format(aclText{b: &b, meta: o.meta, width: 14}, v)
	if b.Len() == 0 {
		return nil
	}
	_, err := fmt.Fprintln(o.Stdout, b.String())
	return err
}

// aclText writes ACL objects in Consul's "pretty" format, which scripts parse. The layouts of expanded
// tokens and of templated policies differ from Consul's.
type aclText struct {
	b      *strings.Builder
	meta   bool
	indent string
	width  int // width of the label column
}

func (t aclText) linef(format string, args ...any) { printf(t.b, t.indent+format+"\n", args...) }

func (t aclText) field(label string, value any) { t.linef("%-*s%v", t.width, label+":", value) }

// section writes a heading and returns the writer for the lines below it.
func (t aclText) section(heading string) aclText {
	t.linef("%s:", heading)
	t.indent += "   "
	return t
}

// listSection writes a section unless it would be empty.
func listSection[T any](t aclText, heading string, items []T, format func(aclText, T)) {
	if len(items) == 0 {
		return
	}
	t = t.section(heading)
	for _, item := range items {
		format(t, item)
	}
}

func (t aclText) metadata(hash []byte, created, modified uint64) {
	if t.meta {
		t.field("Hash", fmt.Sprintf("%x", hash))
	}
	t.indexes(created, modified)
}

func (t aclText) indexes(created, modified uint64) {
	if t.meta {
		t.field("Create Index", created)
		t.field("Modify Index", modified)
	}
}

func (t aclText) grants(g grants) {
	link := func(t aclText, l *capi.ACLLink) { t.linef("%s - %s", l.ID, l.Name) }
	scope := func(datacenters []string) string { return cmp.Or(strings.Join(datacenters, ", "), "all") }
	listSection(t, "Policies", g.policies, link)
	listSection(t, "Roles", g.roles, link)
	listSection(t, "Service Identities", g.services, func(t aclText, s *capi.ACLServiceIdentity) {
		t.linef("%s (Datacenters: %s)", s.ServiceName, scope(s.Datacenters))
	})
	listSection(t, "Node Identities", g.nodes, func(t aclText, n *capi.ACLNodeIdentity) {
		t.linef("%s (Datacenter: %s)", n.NodeName, n.Datacenter)
	})
	listSection(t, "Templated Policies", g.templates, func(t aclText, p *capi.ACLTemplatedPolicy) {
		t.linef("%s", p.TemplateName)
		if p.TemplateVariables != nil && p.TemplateVariables.Name != "" {
			t.linef("   Name: %s", p.TemplateVariables.Name)
		}
		t.linef("   Datacenters: %s", scope(p.Datacenters))
	})
}

func (t aclText) token(token *capi.ACLToken) {
	t.width = 18
	t.field("AccessorID", token.AccessorID)
	t.field("SecretID", token.SecretID)
	t.field("Description", token.Description)
	t.field("Local", token.Local)
	if token.AuthMethod != "" {
		t.field("Auth Method", token.AuthMethod+" (Namespace: )")
	}
	t.field("Create Time", token.CreateTime)
	if token.ExpirationTime != nil {
		t.field("Expiration Time", *token.ExpirationTime)
	}
	t.metadata(token.Hash, token.CreateIndex, token.ModifyIndex)
	t.grants(grantsOfToken(token))
}

func (t aclText) tokenList(all []*capi.ACLToken) {
	for i, token := range all {
		if i > 0 {
			t.linef("")
		}
		t.token(token)
	}
}

func (t aclText) expandedToken(token *capi.ACLTokenExpanded) {
	t.token(&token.ACLToken)
	listSection(t, "Expanded Roles", token.ExpandedRoles, func(t aclText, r capi.ACLRole) {
		t.section(r.Name).grants(grantsOfRole(&r))
	})
	listSection(t, "Expanded Policies", token.ExpandedPolicies, func(t aclText, p capi.ACLPolicy) {
		t = t.section(p.Name)
		t.field("Description", p.Description)
		t.field("Datacenters", strings.Join(p.Datacenters, ", "))
		t.section("Rules").lines(p.Rules)
	})
	t.width = 19
	t.field("Default Policy", token.AgentACLDefaultPolicy)
	t.field("Down Policy", token.AgentACLDownPolicy)
	t.field("Resolved By Agent", token.ResolvedByAgent)
}

func (t aclText) lines(text string) {
	for line := range strings.SplitSeq(strings.TrimSpace(text), "\n") {
		fmt.Fprintln(t.b, t.indent+escapeControls(strings.TrimSuffix(line, "\r")))
	}
}

func (t aclText) policy(p *capi.ACLPolicy) {
	t.field("ID", p.ID)
	t.field("Name", p.Name)
	t.field("Description", p.Description)
	t.field("Datacenters", strings.Join(p.Datacenters, ", "))
	t.metadata(p.Hash, p.CreateIndex, p.ModifyIndex)
	t.b.WriteString("Rules:\n" + escapeControls(p.Rules))
}

func (t aclText) policyList(all []*capi.ACLPolicyListEntry) {
	slices.SortFunc(all, func(a, b *capi.ACLPolicyListEntry) int { return cmp.Compare(a.Name, b.Name) })
	for _, p := range all {
		t := t.section(p.Name)
		t.field("ID", p.ID)
		t.field("Description", p.Description)
		t.field("Datacenters", strings.Join(p.Datacenters, ", "))
		t.metadata(p.Hash, p.CreateIndex, p.ModifyIndex)
	}
}

func (t aclText) role(r *capi.ACLRole) {
	t.field("ID", r.ID)
	t.field("Name", r.Name)
	t.roleDetails(r)
}

func (t aclText) roleList(all []*capi.ACLRole) {
	for _, r := range all {
		t := t.section(r.Name)
		t.field("ID", r.ID)
		t.roleDetails(r)
	}
}

func (t aclText) roleDetails(r *capi.ACLRole) {
	t.field("Description", r.Description)
	t.metadata(r.Hash, r.CreateIndex, r.ModifyIndex)
	t.grants(grantsOfRole(r))
}

func (t aclText) method(m *capi.ACLAuthMethod) {
	t.width = 15
	t.field("Name", m.Name)
	t.methodDetails(m)
	if m.MaxTokenTTL > 0 {
		t.field("MaxTokenTTL", m.MaxTokenTTL)
	}
	if m.TokenLocality != "" {
		t.field("TokenLocality", m.TokenLocality)
	}
	t.indexes(m.CreateIndex, m.ModifyIndex)
	config, _ := json.MarshalIndent(m.Config, "", "  ") // it was decoded from JSON
	t.b.WriteString("Config:\n" + escapeControls(string(config)))
}

func (t aclText) methodList(all []*capi.ACLAuthMethodListEntry) {
	for _, m := range all {
		t := t.section(m.Name)
		t.methodDetails(&capi.ACLAuthMethod{Type: m.Type, DisplayName: m.DisplayName, Description: m.Description})
		t.indexes(m.CreateIndex, m.ModifyIndex)
	}
}

func (t aclText) methodDetails(m *capi.ACLAuthMethod) {
	t.field("Type", m.Type)
	if m.DisplayName != "" {
		t.field("DisplayName", m.DisplayName)
	}
	t.field("Description", m.Description)
}

func (t aclText) rule(r *capi.ACLBindingRule) {
	t.field("ID", r.ID)
	t.ruleDetails(r)
}

func (t aclText) ruleList(all []*capi.ACLBindingRule) {
	for _, r := range all {
		t.section(r.ID).ruleDetails(r)
	}
}

func (t aclText) ruleDetails(r *capi.ACLBindingRule) {
	t.field("AuthMethod", r.AuthMethod)
	t.field("Description", r.Description)
	t.field("BindType", string(r.BindType))
	t.field("BindName", r.BindName)
	t.field("Selector", r.Selector)
	if r.BindVars != nil {
		t.section("BindVars").linef("Name: %s", r.BindVars.Name)
	}
	t.indexes(r.CreateIndex, r.ModifyIndex)
}

func (t aclText) template(template capi.ACLTemplatedPolicyResponse) {
	t.width = 17
	t.field("Name", template.TemplateName)
	t.field("Description", template.Description)
	if template.Schema == "" {
		t.field("Input variables", "None")
	} else {
		t.field("Input variables", "-var name:VALUE (required)")
		if t.meta {
			t.section("Schema").lines(template.Schema)
		}
	}
	t.section("Raw Template").lines(template.Template)
}

func (t aclText) templateList(all map[string]capi.ACLTemplatedPolicyResponse) {
	for _, name := range slices.Sorted(maps.Keys(all)) {
		t.linef("%s", name)
	}
}
