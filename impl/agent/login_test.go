package agent_test

import (
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"

	"tribune/harness/lab"
	"tribune/impl/acl/jwttest"
	"tribune/impl/config"
)

const keysURL = "http://10.0.0.9/keys"

// keyServer serves a key set at keysURL.
type keyServer struct {
	response atomic.Value // the key set, or one of the failures below
	fetches  atomic.Int64
}

const (
	notFound = "status 404"
	stalled  = "no response"
)

// withKeyServer is like withACLs, with a key server that publishes one key.
func withKeyServer(t *testing.T, f func(*aclWorld, *keyServer, jwttest.Key)) {
	withACLs(t, func(w *aclWorld) {
		m, k, key := w.machine(9), new(keyServer), jwttest.NewKey(w, "a", jose.ES256)
		k.response.Store(jwttest.Set(key))
		m.labMachine.Enter()
		l, err := net.Listen("tcp", ":80")
		if err != nil {
			w.Fatal(err)
		}
		server := http.Server{Handler: k}
		go server.Serve(l)
		defer m.labMachine.Do(func() { server.Close() })
		f(w, k, key)
	})
}

func (k *keyServer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	k.fetches.Add(1)
	switch response := k.response.Load().(string); response {
	case notFound:
		http.NotFound(w, r)
	case stalled:
		<-r.Context().Done()
	default:
		_, _ = io.WriteString(w, response)
	}
}

const methodConfig = `"Config":{"BoundAudiences":["consul.io"],"ClaimMappings":{"/a/b":"deep","ns":"ns","svc":"svc"},` +
	`"JWKSURL":"` + keysURL + `","JWTSupportedAlgs":["ES256"],"ListClaimMappings":{"groups":"groups"}}`

// createMethod creates the auth method m with further fields, and a rule that binds the claim svc to a service.
// It returns the rule's ID.
func (s aclAgent) createMethod(fields string) string {
	s.Helper()
	s.admin(`PUT /v1/acl/auth-method {"Name":"m","Type":"jwt",%s%s}`, methodConfig, fields)
	return s.admin(`PUT /v1/acl/binding-rule {"AuthMethod":"m","Selector":"\"svc\" in value","BindType":"service",
		"BindName":"${value.svc}"}`).ID
}

const webClaim = `"svc":"web"`

// loginLine returns a login through m with further claims.
func loginLine(key jwttest.Key, claims string) string {
	return fmt.Sprintf(`POST /v1/acl/login {"AuthMethod":"m","BearerToken":%q}`,
		key.Sign(`{"aud":"consul.io","iat":now,"exp":now+3600,`+claims+"}"))
}

// login logs in as the service web.
func (s aclAgent) login(key jwttest.Key) (ids createdIDs) {
	s.Helper()
	r := s.expect(anonymous, loginLine(key, webClaim), 200, `"ServiceIdentities":[{"ServiceName":"web"}]`)
	_ = json.Unmarshal([]byte(r.body), &ids) // expect has reported a wrong response
	return ids
}

// exchange is a request with the status and a substring of its response.
type exchange struct {
	line   string
	status int
	want   string
}

func (s aclAgent) expectAll(secret string, all []exchange) {
	s.Helper()
	for _, e := range all {
		s.expect(secret, e.line, e.status, e.want)
	}
}

// The statuses in the next two tests are those of Consul 1.21.4.

func TestAuthMethodsAndBindingRules(t *testing.T) {
	withKeyServer(t, func(w *aclWorld, keys *keyServer, _ jwttest.Key) {
		w.server(1)
		c := w.client(2)
		const put, putRule = "PUT /v1/acl/auth-method", "PUT /v1/acl/binding-rule"
		const valid = `"Type":"jwt",` + methodConfig
		c.expectAll(root, []exchange{
			{put + ` {"Name":"m","Type":"jwt","Config":{"JWKSURL":"http://10.0.0.9:81/"}}`, 500, "error checking JWKSURL"},
			{put + ` {"Name":"m","Type":"jwt"}`, 500, "Invalid Auth Method: exactly one of"},
			{put + ` {"Name":"m","Type":"jwt","Config":[]}`, 500, "not a JSON object"},
			{put + ` {"Name":"a b",` + valid + "}", 500, "invalid Name"},
			{put + ` {"Name":"` + strings.Repeat("m", 129) + `",` + valid + "}", 500, "invalid Name"},
			{put + ` {"Name":"m","Type":"kubernetes"}`, 500, `the type "kubernetes" is not supported`},
			{put + ` {"Name":"m","MaxTokenTTL":"30s",` + valid + "}", 500, "MaxTokenTTL 30s cannot be less than 1m0s"},
			{put + ` {"Name":"m","TokenLocality":"x",` + valid + "}", 500, "TokenLocality should be one of"},
			{put + ` {"Name":"m","NamespaceRules":[],` + valid + "}", 400, `AuthMethod decoding failed: json: unknown field`},
			{"GET /v1/acl/auth-methods", 200, "[]"},
			{"GET /v1/acl/auth-method/m", 404, "Requested auth method does not exist: ACL not found"},
			{putRule + ` {"AuthMethod":"m","BindType":"role","BindName":"r"}`, 500, `cannot find auth method with name "m"`},

			{put + ` {"Name":"m","DisplayName":"M","CreateIndex":0,` + valid + "}", 200, `"DisplayName":"M",` + methodConfig},
			{put + `/m {"MaxTokenTTL":"25h",` + methodConfig + "}", 200, `{"Name":"m","Type":"jwt","MaxTokenTTL":"25h0m0s"`},
			{put + `/m?cas=1 {` + valid + "}", 400, "is stale"},
			{put + `/m {"Name":"other"}`, 400, "AuthMethod Name in URL and payload do not match"},
			{put + `/m {"Type":"kubernetes"}`, 500, "immutable"},
			{"GET /v1/acl/auth-method/M", 200, methodConfig},
			{"GET /v1/acl/auth-methods", 200, `"25h0m0s","CreateIndex"`},
			{putRule + ` {"AuthMethod":"m","BindType":"role","BindName":"${value.nix}"}`, 500, "Invalid Binding Rule"},
			{putRule + ` {"ID":"` + unknownSecret + `"}`, 400, "BindingRule ID in URL and payload do not match"},
		})
		if got := keys.fetches.Load(); got != 3 {
			w.Errorf("%d fetches, want 3: one for each write of a valid method", got)
		}
		c.admin(put+` {"Name":"m2",%s}`, valid)
		c.admin(putRule + ` {"ID":"","AuthMethod":"m2","BindType":"role","BindName":"kept"}`)
		id := c.createMethod("")
		rule := "/v1/acl/binding-rule/" + id
		c.expectAll(root, []exchange{
			{"PUT " + rule + ` {"BindType":"node","BindName":"n"}`, 200, `"AuthMethod":"m","Selector":"","BindType":"node"`},
			{"PUT " + rule + ` {"AuthMethod":"m2","BindType":"node","BindName":"n"}`, 500, "immutable"},
			{"PUT " + rule + `?cas=1 {"BindType":"node","BindName":"n"}`, 400, "is stale"},
			{"GET " + rule, 200, `"BindName":"n"`},
			{"GET /v1/acl/binding-rules?authmethod=m", 200, `[{"ID":"` + id},
			{"DELETE /v1/acl/auth-method/m", 200, "true"},
			{"DELETE /v1/acl/auth-method/m", 404, "Cannot find auth method to delete"},
			{"GET " + rule, 404, "Requested binding rule does not exist"},
			{"PUT " + rule + " {}", 500, "cannot find binding rule"},
			{"DELETE " + rule, 404, "Cannot find binding rule to delete"},
			{"GET /v1/acl/binding-rules", 200, "kept"},
		})
	})
}

func TestLoginAndLogout(t *testing.T) {
	withKeyServer(t, func(w *aclWorld, _ *keyServer, key jwttest.Key) {
		s := w.server(1)
		c := w.client(2)
		rule := c.createMethod("")
		c.grant("reader", `key "a" { policy = "read" }`)
		c.admin(`PUT /v1/acl/role {"Name":"nomad-default-tasks"}`)
		for _, fields := range []string{
			`"Selector":"\"svc\" not in value","BindType":"role","BindName":"nomad-${value.ns}-tasks"`,
			`"Selector":"ops in list.groups","BindType":"templated-policy","BindName":"builtin/node","BindVars":{"Name":"${value.deep}"}`,
			`"Selector":"agents in list.groups","BindType":"node","BindName":"${value.deep}"`,
			`"Selector":"value.ns == reader","BindType":"policy","BindName":"${value.ns}"`,
			`"Selector":"value.svc == Web","BindType":"service","BindName":"web"`,
		} {
			c.admin(`PUT /v1/acl/binding-rule {"AuthMethod":"m",%s}`, fields)
		}
		withMeta := func(value string) string {
			return strings.Replace(loginLine(key, webClaim), "{", `{"Meta":{"by":"`+value+`"},`, 1)
		}
		c.expectAll(unknownSecret, []exchange{
			{loginLine(key, `"svc":"Web"`), 200,
				`"token created via login","ServiceIdentities":[{"ServiceName":"web"}],"Local":true,"AuthMethod":"m","CreateTime"`},
			{withMeta("nomad"), 200, `"token created via login: {\"by\":\"nomad\"}"`},
			{loginLine(key, `"ns":"default"`), 200, `"Name":"nomad-default-tasks"}],"Local"`},
			{loginLine(key, `"ns":"reader"`), 200, `"Name":"reader"}],"Local"`},
			{loginLine(key, `"groups":"agents","a":{"b":"n1"}`), 200, `[{"NodeName":"n1","Datacenter":"dc1"}]`},
			{loginLine(key, webClaim+`,"groups":["ops"],"a":{"b":"n1"}`), 200, `"web"}],"TemplatedPolicies":[{"TemplateID":` +
				`"00000000-0000-0000-0000-000000000004","TemplateName":"builtin/node","TemplateVariables":{"name":"n1"}}]`},
		})
		before := s.agent.Server().Raft().Status().Applied
		c.expectAll(anonymous, []exchange{
			{loginLine(key, `"ns":"prod"`), 403, "Permission denied"},
			{loginLine(key, `"svc":"web.v1"`), 500, `invalid bind name: "web.v1"`},
			{loginLine(key, `"svc":""`), 500, `invalid bind name: ""`},
			{loginLine(key, webClaim+`,"nbf":now+90`), 500, "not valid yet"},
			{withMeta(strings.Repeat("x", 16<<10)), 413, "Meta has"},
			{loginLine(key, `"x":"`+strings.Repeat("x", 48<<10)+`"`), 413, "BearerToken has"},
			{`POST /v1/acl/login {"AuthMethod":"nix"}`, 403, `auth method "nix" not found`},
			{"POST /v1/acl/logout", 403, "ACL not found"},
		})
		c.expect(root, "POST /v1/acl/logout", 403, "not created by a login")
		if after := s.agent.Server().Raft().Status().Applied; after != before {
			w.Errorf("refused requests moved the applied index from %d to %d, want no log entry", before, after)
		}

		token := c.login(key)
		c.expectAll(token.SecretID, []exchange{
			{`PUT /v1/agent/service/register {"Name":"web"}`, 200, ""},
			{`PUT /v1/agent/service/register {"Name":"db"}`, 403, "lacks permission"},
			{"POST /v1/acl/logout", 200, "true"},
			{"POST /v1/acl/logout", 403, "ACL not found"},
			{"GET /v1/acl/token/self", 403, "ACL not found"},
		})
		token = c.login(key)
		snapshot := c.expect(root, "GET /v1/snapshot", 200, "").body
		c.expectAll(root, []exchange{
			{"PUT /v1/acl/token/" + token.AccessorID + ` {"Local":true}`, 200, `"AuthMethod":"m"`},
			{"PUT /v1/acl/token/" + token.AccessorID + "/clone", 500, "Cannot clone"},
			{"DELETE /v1/acl/binding-rule/" + rule, 200, "true"},
			{"GET /v1/acl/tokens?authmethod=m", 200, token.AccessorID},
			{"DELETE /v1/acl/auth-method/m", 200, "true"},
			{"GET /v1/acl/tokens?authmethod=m", 200, "[]"},
			{"PUT /v1/snapshot " + snapshot, 200, ""},
		})
		c.login(key)

		c.admin(`PUT /v1/acl/auth-method/m {"MaxTokenTTL":"1m",%s}`, methodConfig)
		token = c.login(key)
		time.Sleep(59 * time.Second)
		c.expect(token.SecretID, "GET /v1/acl/token/self", 200, "ExpirationTime")
		time.Sleep(time.Second)
		c.expect(token.SecretID, "GET /v1/acl/token/self", 403, "ACL not found")
	})
}

func TestKeyRotation(t *testing.T) {
	withKeyServer(t, func(w *aclWorld, keys *keyServer, a jwttest.Key) {
		s := w.server(1)
		s.createMethod("")
		b := jwttest.NewKey(w, "b", jose.ES256)
		const refused = "failed to verify id token signature"
		s.login(a)
		s.expect(anonymous, loginLine(b, webClaim), 500, refused)
		keys.response.Store(jwttest.Set(a, b))
		s.login(b)
		if got := keys.fetches.Load(); got != 3 {
			w.Errorf("%d fetches, want 3: for the write, and for each login with an unknown key", got)
		}

		keys.response.Store(jwttest.Set(b))
		time.Sleep(66 * time.Second)
		s.expect(anonymous, loginLine(a, webClaim), 500, refused)

		before := keys.fetches.Load()
		for i := range 100 {
			s.expect(anonymous, loginLine(a.Named(fmt.Sprint(i)), webClaim), 500, refused)
			time.Sleep(100 * time.Millisecond)
		}
		if got := keys.fetches.Load() - before; got > 9 {
			w.Errorf("100 logins with unknown keys in 10 s caused %d fetches, want at most 9", got)
		}

		s.admin("DELETE /v1/acl/auth-method/m")
		before = keys.fetches.Load()
		time.Sleep(5 * time.Minute)
		if got := keys.fetches.Load() - before; got > 0 {
			w.Errorf("%d fetches after the method's deletion, want none", got)
		}
	})
}

func TestLoginWhileKeyServerFails(t *testing.T) {
	withKeyServer(t, func(w *aclWorld, keys *keyServer, key jwttest.Key) {
		first := w.server(1)
		second := w.server(2, joinServer1)
		time.Sleep(30 * time.Second)
		first.createMethod("")
		time.Sleep(6 * time.Second)
		keys.response.Store(stalled)
		before, start := keys.fetches.Load(), time.Now()
		var waiting sync.WaitGroup
		for range 20 {
			line := loginLine(key.Named("new"), webClaim)
			waiting.Go(func() { second.expect(anonymous, line, 500, "no complete response within 10s") })
		}
		time.Sleep(time.Second)
		second.login(key)
		second.admin("PUT /v1/acl/token {}")
		if took := time.Since(start); took > 1100*time.Millisecond {
			w.Errorf("a login with a known key and a write ended %v after a fetch stalled, want no wait", took)
		}
		waiting.Wait()
		if took, got := time.Since(start), keys.fetches.Load()-before; took > 11*time.Second || got != 1 {
			w.Errorf("20 logins with an unknown key took %v and %d fetches, want 10 s and 1", took, got)
		}

		keys.response.Store(notFound)
		time.Sleep(3 * time.Minute)
		first.admin("POST /v1/operator/raft/transfer-leader")
		time.Sleep(5 * time.Second)
		if !second.agent.Server().Raft().IsLeader() {
			w.Fatal("IsLeader() = false on the second server after the transfer, want true")
		}
		second.login(key)
	})
}

func TestNoJWTReachesALog(t *testing.T) {
	withKeyServer(t, func(w *aclWorld, _ *keyServer, key jwttest.Key) {
		var log lab.Output
		m := w.machine(1)
		a, err := m.tryStartWith(m.config(func(c *config.Config) {
			c.ACL.Enabled, c.ACL.Tokens.InitialManagement = true, root
		}), slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelDebug - 4}))
		if err != nil {
			w.Fatal(err)
		}
		s := aclAgent{m, a}
		time.Sleep(5 * time.Second)
		s.createMethod("")
		jwt := key.Sign(`{"aud":"consul.io","iat":now,"svc":"web"}`)
		var responses strings.Builder
		for _, body := range []string{
			`{"AuthMethod":"m","BearerToken":"JWT"}`, `{"AuthMethod":"m","BearerToken":"JWTx"}`,
			`{"AuthMethod":"m","BearerToken":"Bearer JWT"}`, `{"AuthMethod":"JWT","BearerToken":"m"}`,
			`{"AuthMethod":"m","BearerToken":["JWT"]}`, `"JWT"`, "JWT",
		} {
			responses.WriteString(s.send(jwt, "POST /v1/acl/login "+strings.Replace(body, "JWT", jwt, 1)).body)
		}
		w.close(a)
		for part := range strings.SplitSeq(jwt, ".") {
			if text := log.String() + responses.String(); strings.Contains(text, part[:16]) {
				w.Errorf("the log or a response contains the part %s of a JWT:\n%s", part, text)
			}
		}
		if got := strings.Count(log.String(), "Request error"); got != 6 {
			w.Errorf("the log has %d failed requests, want 6:\n%s", got, &log)
		}
	})
}

func TestLoginInSeveralDatacenters(t *testing.T) {
	withKeyServer(t, func(w *aclWorld, _ *keyServer, key jwttest.Key) {
		primary := w.server(1)
		secondary := w.server(2, secondaryDC, "acl { enable_token_replication = true }")
		withoutTokens := w.server(3, secondaryDC, `datacenter = "dc3"`)
		primary.createMethod(`,"TokenLocality":"global"`)
		const put = `PUT /v1/acl/auth-method {"Name":"m","Type":"jwt",` + methodConfig
		withoutTokens.expect(root, put+"}", 500, "enable_token_replication")
		secondary.expectAll(root, []exchange{
			{put + `,"TokenLocality":"global"}`, 500, "only be used in the primary datacenter"},
			{"GET /v1/acl/auth-methods", 200, "[]"},
			{"GET /v1/acl/auth-methods?dc=dc1", 200, "global"},
			{strings.Replace(loginLine(key, webClaim), "login", "login?dc=dc1", 1), 200, `"Local":false`},
		})
		secondary.createMethod("")
		const self, logout = "GET /v1/acl/token/self", "POST /v1/acl/logout"
		for _, a := range []aclAgent{secondary, withoutTokens} {
			global := primary.login(key).SecretID
			a.expectAll(global, []exchange{{self, 200, ""}, {logout, 200, "true"}, {logout, 403, "ACL not found"}})
			primary.expect(global, self, 403, "ACL not found")
		}
		secondary.expectAll(secondary.login(key).SecretID, []exchange{{logout, 200, "true"}, {self, 403, "ACL not found"}})

		global, local := primary.login(key).SecretID, secondary.login(key).SecretID
		time.Sleep(5 * time.Second)
		primary.labMachine.Cut() // so that replication cannot restore a token
		secondary.admin("DELETE /v1/acl/auth-method/m")
		secondary.expect(local, self, 403, "ACL not found")
		secondary.expect(global, self, 200, "")
		primary.labMachine.Heal()
	})
}
