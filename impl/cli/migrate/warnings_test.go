package migrate_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	capi "github.com/hashicorp/consul/api"

	"tribune/impl/api"
	"tribune/impl/cli/migrate"
	"tribune/impl/fsm"
)

func TestWarnings(t *testing.T) {
	var plain, protected, locked, kubernetes fsm.State
	protected.ACL.Tokens = []api.ACLToken{{AccessorID: "a"}}
	kubernetes.ACL.AuthMethods = []api.ACLAuthMethod{
		{Name: "k8s", Type: "kubernetes"}, {Name: "nomad", Type: "jwt", Config: []byte(`{"JWKSURL":"http://nomad/"}`)},
	}
	locked.Catalog.Nodes = []api.Node{{Node: "agent"}, {Node: "external"}}
	locked.Catalog.Checks = []api.HealthCheck{{Node: "agent", CheckID: api.SerfCheckID}}
	locked.Sessions.Sessions = []api.Session{
		{Node: "agent", NodeChecks: []string{api.SerfCheckID}},
		{Node: "agent", NodeChecks: []string{api.SerfCheckID, "disk"}},
		{Node: "Agent", ServiceChecks: []api.ServiceCheck{{ID: "service:db"}}},
		{Node: "external", NodeChecks: []string{"disk"}},
	}
	for _, c := range []struct {
		name   string
		state  *fsm.State
		gossip migrate.Encryption
		want   string // the beginning of the only warning
	}{
		{"nothing to carry over", &plain, migrate.Unencrypted, ""},
		{"encrypted", &plain, migrate.Encrypted, "Gossip is encrypted, and its current keys are in serf/local.keyring"},
		{"from a snapshot", &plain, migrate.MaybeEncrypted, "If gossip is encrypted"},
		{"ACLs", &protected, migrate.Unencrypted, "Tokens from 'acl set-agent-token'"},
		{"auth methods", &kubernetes, migrate.Unencrypted, `The auth method "k8s" is moved`},
		{"sessions", &locked, migrate.Unencrypted, "Sessions bound to an agent's health checks: 2."},
	} {
		got := migrate.Warnings(c.state, c.gossip)
		if len(got) != min(len(c.want), 1) || !strings.HasPrefix(strings.Join(got, ""), c.want) {
			t.Errorf("%s: Warnings() = %q, want only %q", c.name, got, c.want)
		}
	}
}

func TestEncryptionOfAgent(t *testing.T) {
	for self, want := range map[string]migrate.Encryption{
		`{"Stats":{"serf_lan":{"encrypted":"true"}}}`:  migrate.Encrypted,
		`{"Stats":{"serf_lan":{"encrypted":"false"}}}`: migrate.Unencrypted,
		`Permission denied`:                            migrate.MaybeEncrypted,
	} {
		agent := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			_, _ = io.WriteString(w, self)
		}))
		defer agent.Close()
		consul, err := capi.NewClient(&capi.Config{Address: agent.URL})
		if err != nil {
			t.Fatal(err)
		}
		if got := migrate.EncryptionOfAgent(consul); got != want {
			t.Errorf("EncryptionOfAgent() with the response %s = %d, want %d", self, got, want)
		}
	}
}

func TestWarningsNamePoliciesWithRepeatedArguments(t *testing.T) {
	var s fsm.State
	s.ACL.Policies = []api.ACLPolicy{
		{Name: "auditor", Rules: "acl = \"write\"\nacl = \"read\""}, {Name: "plain", Rules: `acl = "read"`},
	}
	got := strings.Join(migrate.Warnings(&s, migrate.Unencrypted), "\n")
	if !strings.Contains(got, `"auditor" sets an argument twice`) || strings.Contains(got, "plain") {
		t.Errorf("Warnings() = %q, want one that names the policy auditor, and none for plain", got)
	}
}

func TestWarningsNameLoginsThatWillFail(t *testing.T) {
	const method, rule, audience = `The auth method "m"`, `The binding rule "r" of the auth method "m"`, `,"BoundAudiences":"a"`
	for _, c := range []struct{ settings, selector, bindName, want string }{
		{audience, "", "${value.env}", ""},
		{"", "", "web", method},
		{audience + `,"BoundIssuer":"other"`, "", "web", method},
		{audience, "", `${value.env == "prod" ? "web" : "test"}`, rule},
		{audience, "", "${value.unmapped}", rule},
		{audience, "value.env ==", "web", rule},
	} {
		var s fsm.State
		s.ACL.AuthMethods = []api.ACLAuthMethod{{
			Name: "m", Type: "jwt", Config: []byte(`{"OIDCDiscoveryURL":"https://i","ClaimMappings":{"e":"env"}` + c.settings + "}"),
		}}
		s.ACL.BindingRules = []api.ACLBindingRule{
			{ID: "r", AuthMethod: "M", Selector: c.selector, BindType: api.ACLBindService, BindName: c.bindName},
			{ID: "invalid", AuthMethod: "other"},
		}
		got := migrate.Warnings(&s, migrate.Unencrypted)
		if len(got) != min(len(c.want), 1) || !strings.HasPrefix(strings.Join(got, ""), c.want) {
			t.Errorf("Warnings() for %+v = %q, want only %q", c, got, c.want)
		}
	}
}
