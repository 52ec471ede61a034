package acl

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"tribune/impl/api"
)

func mustCompile(t rapid.TB, defaultAllow bool, policies ...string) *Authorizer {
	t.Helper()
	id := api.ACLIdentity{Token: api.ACLToken{AccessorID: "id"}}
	for _, p := range policies {
		id.Policies = append(id.Policies, api.ACLPolicy{Rules: p})
	}
	a, err := Compile(Environment{DefaultAllow: defaultAllow}, id)
	if err != nil {
		t.Fatalf("Compile(%q): %v", policies, err)
	}
	return a
}

// TestRecordedDecisions compares with the decisions of Consul 1.21.4 on random rule sets. The first
// line of a file lists the authorization requests; each later line has a rule set and one digit per request.
func TestRecordedDecisions(t *testing.T) {
	sets := 0
	for _, policy := range []string{"allow", "deny"} {
		data, err := os.ReadFile("testdata/rule-decisions-" + policy + ".jsonl")
		if err != nil {
			t.Fatal(err)
		}
		var record struct {
			Requests []string `json:"questions"`
			Policies []string
			Allowed  string
		}
		for line := range bytes.Lines(data) {
			if err := json.Unmarshal(line, &record); err != nil {
				t.Fatal(err)
			}
			if record.Allowed == "" {
				continue
			}
			sets++
			a := mustCompile(t, policy == "allow", record.Policies...)
			for i, q := range record.Requests {
				words := strings.Fields(q)
				got, err := a.Authorize(words[0], words[2], strings.Trim(words[1], `"`))
				if want := record.Allowed[i] == '1'; got != want || err != nil {
					t.Errorf("default %s, policies %q: Authorize(%s) = %v, %v; want %v", policy, record.Policies, q, got, err, want)
				}
			}
		}
	}
	if sets != 300 {
		t.Errorf("checked %d rule sets, want 300", sets)
	}
}

type keyRule struct{ Keyword, Name, Level string }

// modelAllows is the reference implementation of Authorizer.Allows for keys: it scans a flat list of rules.
func modelAllows(rules []keyRule, defaultAllow bool, need Level, key string) bool {
	order := []string{"read", "list", "write", "deny"}
	best, level := -1, 0
	for _, r := range rules {
		rank := len(r.Name)
		if r.Keyword == "key" {
			rank = math.MaxInt
		}
		l := slices.Index(order, r.Level)
		matches := r.Name == key || r.Keyword == "key_prefix" && strings.HasPrefix(key, r.Name)
		if matches && (rank > best || rank == best && l > level) {
			best, level = rank, l
		}
	}
	if best < 0 {
		return defaultAllow
	}
	return order[level] != "deny" && level >= slices.Index(order, need.String())
}

// TestAgainstModel compares an Authorizer with modelAllows.
// It also shows that the syntax, the case of levels, the order of rules and their split into policies do not matter.
func TestAgainstModel(t *testing.T) {
	names := []string{"", "a", "a/", "a/b", "ab"}
	keys := append([]string{"z", "az", "a/z", "a/bz", "abz"}, names...)
	rapid.Check(t, func(t *rapid.T) {
		rules := rapid.SliceOfN(rapid.Custom(func(t *rapid.T) keyRule {
			pick := func(words ...string) string { return rapid.SampledFrom(words).Draw(t, "word") }
			return keyRule{pick("key", "key_prefix"), pick(names...), pick("read", "list", "write", "deny")}
		}), 0, 8).Draw(t, "rules")
		allow := rapid.Bool().Draw(t, "default allow")
		var hcl, jsons []string
		for _, r := range rapid.Permutation(rules).Draw(t, "order") {
			hcl = append(hcl, fmt.Sprintf("%s %q { policy = %q }", r.Keyword, r.Name, strings.ToUpper(r.Level)))
			jsons = append(jsons, fmt.Sprintf(`{%q: {%q: {"policy": %q}}}`, r.Keyword, r.Name, r.Level))
		}
		for _, policies := range [][]string{{strings.Join(hcl, "\n")}, jsons, slices.Concat(hcl, jsons)} {
			a := mustCompile(t, allow, policies...)
			for _, key := range keys {
				for _, need := range []Level{Read, List, Write} {
					if got, want := a.Allows(Key, need, key), modelAllows(rules, allow, need, key); got != want {
						t.Fatalf("%q: Allows(key:%v, %q) = %v, want %v", policies, need, key, got, want)
					}
				}
			}
			for _, root := range names {
				for _, need := range []Level{Read, List, Write} {
					want := !slices.ContainsFunc(keys, func(key string) bool {
						return strings.HasPrefix(key, root) && !modelAllows(rules, allow, need, key)
					})
					if got := a.AllowsAll(Key, need, root); got != want {
						t.Fatalf("%q: AllowsAll(key:%v, %q) = %v, want %v", policies, need, root, got, want)
					}
					if err := a.CheckTree(root); need == Write && (err == nil) != want {
						t.Fatalf("%q: CheckTree(%q) = %v, want allowed = %v", policies, root, err, want)
					}
				}
			}
		}
	})
}

// spellings all grant key:write on "a", and nothing on "b".
var spellings = []string{
	`key "a" { policy = "write" }`,
	`KEY a { Policy = "Write" }`,
	`key { "a" { policy = "write" } }`,
	`key = { "a" = { policy = "write" } }`,
	`key "a" { policy = "write" sentinel { code = "x" } }`,
	"\ufeffkey \"a\" {\r\n  policy = \"write\"\r\n}\r\n",
	`{"key": {"a": {"policy": "write"}, "b": {"policy": "deny"}}, "node": {}, "operator": ""}`,
	`{"key": [{"a": [{"policy": "write"}]}]}`,
}

func TestEquivalentSpellings(t *testing.T) {
	for _, source := range spellings {
		if err := Validate(source); err != nil {
			t.Errorf("Validate(%q) = %v, want nil", source, err)
		}
		a := mustCompile(t, false, source)
		if onA, onB := a.Allows(Key, Write, "a"), a.Allows(Key, Read, "b"); !onA || onB {
			t.Errorf("rules %q: Allows(key:write, a) = %v, Allows(key:read, b) = %v; want true, false", source, onA, onB)
		}
	}
}

var invalidRules = []struct {
	source, want string
	stored       bool // accepted in a stored policy
}{
	{"\nservices \"a\" { policy = \"deny\" }", `line 2: unknown keyword "services" (did you mean "service"?)`, true},
	{`key "a" { policy = "read" intentions = "read" }`, `unknown keyword "intentions"`, true},
	{`acl_prefix = "read"`, `unknown keyword "acl_prefix"`, true},
	{"operator = \"read\"\noperator = \"write\"", `"operator" was already set`, true},
	{"#" + strings.Repeat("x", MaxRulesSize), "exceed the limit", true},
	{`key "a" { policy = "rw" }`, `Invalid key policy: line 1: "rw" is not`, false},
	{`service "a" { policy = "list" }`, "Invalid service policy", false},
	{`key "a" { }`, "has no level", false},
	{`{"key": {"a": {}}}`, "has no level", false},
	{`key = "deny"`, "needs a block", false},
	{`key { policy = "deny" }`, "needs a block", false},
	{`acl { policy = "read" }`, "needs a level", false},
	{`key "a" { policy = `, "Failed to parse ACL rules", false},
	{`operator = `, "Failed to parse ACL rules", false},
	{`{"key_prefix": {"": {"policy": "write"}} "key": {"a": {"policy": "deny"}}}`, "Failed to parse ACL rules", true},
	{"key = " + strings.Repeat("[", 100000), "Failed to parse ACL rules", false},
}

func TestInvalidRules(t *testing.T) {
	for _, c := range invalidRules {
		if err := Validate(c.source); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("Validate(%.80q) = %v, want an error with %q", c.source, err, c.want)
		}
		if _, err := Parse(c.source); (err == nil) != c.stored {
			t.Errorf("Parse(%.80q) = %v, want accepted = %v", c.source, err, c.stored)
		}
	}
}

// FuzzParse checks that the state machine can parse whatever the leader accepts.
func FuzzParse(f *testing.F) {
	for _, source := range spellings {
		f.Add(source)
	}
	for _, c := range invalidRules {
		f.Add(fmt.Sprintf("%.200s", c.source))
	}
	f.Fuzz(func(t *testing.T, source string) {
		if _, err := Parse(source); Validate(source) == nil && err != nil {
			t.Errorf("Parse(%q) = %v, want nil because Validate accepts the rules", source, err)
		}
	})
}

func TestTemplateGrantsMatchDisplayedRules(t *testing.T) {
	for _, template := range Templates() {
		g := api.ACLGrants{TemplatedPolicies: []api.ACLTemplatedPolicy{
			{TemplateName: template.Name, TemplateVariables: &api.ACLTemplateVariables{Name: "web"}},
		}}
		source := ImplicitPolicies(g)[0].Rules
		if shown, err := Parse(source); err != nil || !reflect.DeepEqual(shown, ImplicitGrants(g)[0].Rules) {
			t.Errorf("template %s: Parse(%q) = %+v, %v; want the rules of ImplicitGrants, %+v",
				template.Name, source, shown, err, ImplicitGrants(g)[0].Rules)
		}
	}
}

func TestGrantsApplyInTheirDatacenters(t *testing.T) {
	g := api.ACLGrants{NodeIdentities: []api.ACLNodeIdentity{{NodeName: "n", Datacenter: "dc1"}}}
	for dc, want := range map[string]bool{"dc1": true, "dc2": false} {
		a := New(Environment{Datacenter: dc}, "id")
		a.Add(1, ImplicitGrants(g)...)
		if got := a.Allows(Node, Write, "n"); got != want {
			t.Errorf("identity n:dc1 in %s: Allows(node:write, n) = %v, want %v", dc, got, want)
		}
	}
}
