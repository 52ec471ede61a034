package binding_test

import (
	"fmt"
	"strings"
	"testing"

	"tribune/impl/acl"
	"tribune/impl/acl/binding"
	"tribune/impl/api"
)

func claims() binding.Claims {
	return binding.Claims{
		Values: map[string]string{
			"svc": "Web", "empty": "", "dotted": "web.v1", "kelvin": "\u212aube", "nested": "${value.svc}",
			"long": strings.Repeat("x", 200),
		},
		Lists:  map[string][]string{"groups": {"dev", "ops"}},
		Mapped: []string{"svc", "empty", "dotted", "kelvin", "nested", "long", "absent"},
	}
}

func TestSelects(t *testing.T) {
	for selector, want := range map[string]bool{
		``:                                   true,
		`"svc" in value`:                     true,
		`"empty" in value`:                   true,
		`"absent" in value`:                  false,
		`"absent" not in value`:              true,
		`value.svc == Web`:                   true,
		`value.svc == web`:                   false,
		`value.absent == ""`:                 false,
		`value.absent matches "^a"`:          false,
		`ops in list.groups`:                 true,
		`op in list.groups`:                  false,
		`ops in list.absent`:                 false,
		`any list.groups as g { g == dev }`:  true,
		`Values.svc == Web`:                  false,
		`svc in Mapped`:                      false,
		`serviceaccount.name != "someother"`: false,
	} {
		if got := binding.Compile(api.ACLBindingRule{Selector: selector}).Selects(claims()); got != want {
			t.Errorf("Selects() with the selector %s = %t, want %t", selector, got, want)
		}
	}
}

func TestName(t *testing.T) {
	for _, c := range []struct {
		typ        api.ACLBindType
		name, want string // want is the name, or the beginning of the error
	}{
		{api.ACLBindService, "${value.svc}", "web"},
		{api.ACLBindNode, "a-${ value.svc }-${value.svc}", "a-web-web"},
		{api.ACLBindRole, "Team-${value.svc}", "Team-web"},
		{api.ACLBindRole, "nomad-${value.absent}-tasks", "nomad--tasks"},
		{api.ACLBindPolicy, "team/${value.svc}", "team/web"},
		{api.ACLBindRole, "team/${value.svc}", `invalid bind name: "team/web"`},
		{api.ACLBindService, "${value.dotted}", `invalid bind name: "web.v1"`},
		{api.ACLBindService, "${value.empty}", `invalid bind name: ""`},
		{api.ACLBindService, "a-${value.absent}", `invalid bind name: "a-"`},
		{api.ACLBindService, "${value.kelvin}", "invalid bind name"},
		{api.ACLBindService, "${value.nested}", `invalid bind name: "${value.svc}"`},
		{api.ACLBindRole, "${value.long}${value.long}", "invalid bind name"},
		{api.ACLBindService, "web${value.unmapped}", "unknown variable accessed: value.unmapped"},
		{api.ACLBindService, "${value.svc", `"${" lacks its "}"`},
		{api.ACLBindTemplate, "builtin/node", "n-web"},
		{api.ACLBindTemplate, "builtin/dns", ""},
	} {
		rule := api.ACLBindingRule{BindType: c.typ, BindName: c.name, BindVars: &api.ACLTemplateVariables{Name: "n-${value.svc}"}}
		got, err := binding.Compile(rule).Name(claims())
		if err == nil && got != c.want || err != nil && (!strings.Contains(c.want, " ") || !strings.HasPrefix(err.Error(), c.want)) {
			t.Errorf("Name() for the %s %s = %q, %v; want %s", c.typ, c.name, got, err, c.want)
		}
	}
}

func TestCheck(t *testing.T) {
	const service, template = api.ACLBindService, api.ACLBindTemplate
	variables := &api.ACLTemplateVariables{Name: "${value.svc}"}
	for _, c := range []struct {
		rule api.ACLBindingRule
		want string
	}{
		{api.ACLBindingRule{BindType: service, BindName: "${value.svc}", Selector: "value.unmapped == b"}, "<nil>"},
		{api.ACLBindingRule{BindType: template, BindName: "builtin/node", BindVars: variables}, "<nil>"},
		{api.ACLBindingRule{BindType: service, BindName: "a", Selector: "value.svc =="}, "Selector is invalid"},
		{api.ACLBindingRule{BindType: service, BindName: "a", Selector: "nix.a == b"}, `Selector "nix" is not valid`},
		{api.ACLBindingRule{BindType: service, BindName: "${value.nix}"}, "unknown variable accessed: value.nix"},
		{api.ACLBindingRule{BindType: service, BindName: "${list.svc}"}, "unknown variable accessed: list.svc"},
		{api.ACLBindingRule{BindType: service, BindName: "Web"}, `invalid bind name: "Web"`},
		{api.ACLBindingRule{BindType: service}, "no BindName"},
		{api.ACLBindingRule{BindName: "a"}, "no BindType"},
		{api.ACLBindingRule{BindType: "nix", BindName: "a"}, `unknown BindType "nix"`},
		{api.ACLBindingRule{BindType: service, BindName: "a", BindVars: variables}, "BindVars cannot be set"},
		{api.ACLBindingRule{BindType: template, BindName: "nix"}, "does not match existing template name: nix"},
		{api.ACLBindingRule{BindType: template, BindName: "builtin/node"}, "needs BindVars"},
	} {
		if got := fmt.Sprint(binding.Check(c.rule, []string{"svc"})); !strings.Contains(got, c.want) {
			t.Errorf("Check(%+v) = %s, want %s", c.rule, got, c.want)
		}
	}
}

// FuzzRule checks that no selector or claim causes a panic, that only valid names are bound, and that a claim is
// inserted as text.
func FuzzRule(f *testing.F) {
	f.Add(`value.c matches "^a" or x in list.c`, "a-${value.c}", "Web")
	f.Add(`all list.c as e { e != "" }`, "${${value.c}}", "${value.c}")
	f.Fuzz(func(t *testing.T, selector, bindName, claim string) {
		c := binding.Claims{Values: map[string]string{"c": claim}, Lists: map[string][]string{"c": {claim}}, Mapped: []string{"c"}}
		rule := binding.Compile(api.ACLBindingRule{Selector: selector, BindType: api.ACLBindService, BindName: bindName})
		rule.Selects(c)
		name, err := rule.Name(c)
		if err != nil {
			return
		}
		if !acl.ValidIdentityName(name) || strings.Contains(bindName, "${") && !strings.Contains(name, strings.ToLower(claim)) {
			t.Errorf("Name() for %q with the claim %q = %q, want a valid name with the claim", bindName, claim, name)
		}
	})
}
