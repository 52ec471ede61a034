package agent_test

import (
	"crypto/rand"
	"crypto/rsa"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"
	"github.com/hashicorp/consul/api"

	"tribune/impl/config"
)

// BenchmarkLogin reports the time of a login with cached keys, as a multiple of the time to create the same token with
// a management token. The method and the JWT are like Nomad's. It alternates between both, so that other load
// slows them alike.
func BenchmarkLogin(b *testing.B) {
	acl := startCluster(b, 1, func(c *config.Config) {
		c.ACL.Enabled, c.ACL.DefaultPolicy = true, "deny"
		c.ACL.Tokens = config.ACLTokens{InitialManagement: managementSecret, Default: managementSecret}
	}).leader.ACL()
	params := &api.ACLLoginParams{AuthMethod: "nomad", BearerToken: setUpLogin(b, acl)}
	token := &api.ACLToken{Local: true, ServiceIdentities: []*api.ACLServiceIdentity{{ServiceName: "web"}}}
	for _, clients := range []int{1, 16} {
		login := operation{clients: clients, do: func(int) error {
			_, _, err := acl.Login(params, nil)
			return err
		}}
		create := operation{clients: clients, do: func(int) error {
			_, _, err := acl.TokenCreate(token, nil)
			return err
		}}
		b.Run(fmt.Sprint("clients=", clients), func(b *testing.B) {
			b.ReportMetric(medianRatio(b, login, create), "login/create")
		})
	}
}

// setUpLogin creates the auth method nomad with its key server and its rules, and returns a JWT for the service web.
func setUpLogin(b *testing.B, acl *api.ACL) string {
	must := func(err error) {
		if b.Helper(); err != nil {
			b.Fatal(err)
		}
	}
	private, err := rsa.GenerateKey(rand.Reader, 2048)
	must(err)
	key := jose.JSONWebKey{Key: private, KeyID: "k"}
	keyServer := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_ = json.NewEncoder(w).Encode(jose.JSONWebKeySet{Keys: []jose.JSONWebKey{key.Public()}}) // the agent reports errors
	}))
	b.Cleanup(keyServer.Close)
	_, _, err = acl.AuthMethodCreate(&api.ACLAuthMethod{Name: "nomad", Type: "jwt", Config: map[string]any{
		"JWKSURL": keyServer.URL, "JWTSupportedAlgs": []string{"RS256"}, "BoundAudiences": []string{"consul.io"},
		"ClaimMappings": map[string]string{"nomad_namespace": "ns", "nomad_job_id": "job", "nomad_service": "service"},
	}}, nil)
	must(err)
	for _, rule := range []*api.ACLBindingRule{
		{AuthMethod: "nomad", Selector: `"service" in value`, BindType: "service", BindName: "${value.service}"},
		{AuthMethod: "nomad", Selector: `"service" not in value`, BindType: "role", BindName: "nomad-${value.ns}-tasks"},
	} {
		_, _, err = acl.BindingRuleCreate(rule, nil)
		must(err)
	}
	signer, err := jose.NewSigner(jose.SigningKey{Algorithm: jose.RS256, Key: key}, nil)
	must(err)
	now := time.Now().Unix()
	token, err := jwt.Signed(signer).Claims(map[string]any{
		"aud": "consul.io", "iat": now, "nbf": now, "exp": now + 3600, "sub": "global:default:shop:web:web:consul-service_web",
		"jti": managementSecret, "nomad_allocation_id": applicationSecret,
		"nomad_namespace": "default", "nomad_job_id": "shop", "nomad_service": "web",
	}).Serialize()
	must(err)
	return token
}
