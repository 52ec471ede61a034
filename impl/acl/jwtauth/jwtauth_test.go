package jwtauth

import (
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"io"
	"log"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"reflect"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"

	"tribune/impl/acl/binding"
	"tribune/impl/acl/jwttest"
	"tribune/impl/api"
)

// The timing of fetches is tested in virtual time, in package agent.

func methodWith(format string, args ...any) api.ACLAuthMethod {
	return api.ACLAuthMethod{Name: "m", Type: api.ACLAuthMethodJWT, Config: fmt.Appendf(nil, "{"+format+"}", args...)}
}

func newVerifier(t *testing.T) *Verifier {
	v := New(slog.New(slog.DiscardHandler))
	t.Cleanup(v.Close)
	return v
}

// accepted is the text of a nil error.
const accepted = "<nil>"

func TestParse(t *testing.T) {
	const url = `"JWKSURL":"https://keys.example/",`
	private := pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: []byte{1}})
	for config, want := range map[string]string{
		url + `"boundaudiences":"a","ClockSkewLeeway":"5s","ExpirationLeeway":-1,"JWTValidationPubKeys":null`: accepted,

		``:                                   "exactly one of",
		url + `"OIDCDiscoveryURL":"a"`:       "exactly one of",
		url + `"Nix":1`:                      `unknown field "Nix"`,
		url + `"BoundIssuer":[]`:             "BoundIssuer",
		url + `"ClockSkewLeeway":"soon"`:     "invalid duration",
		url + `"JWTSupportedAlgs":["HS256"]`: "Invalid supported algorithm: HS256",
		url + `"JWTSupportedAlgs":["none"]`:  "Invalid supported algorithm: none",
		url + `"JWKSCACert":"x"`:             "error checking JWKSCACert",
		url + `"OIDCDiscoveryCACert":"x"`:    "without 'OIDCDiscoveryURL'",
		`"JWKSURL":"file:///keys.json"`:      "error checking JWKSURL",
		`"OIDCDiscoveryURL":"example.com"`:   "error checking OIDCDiscoveryURL",
		`"JWTValidationPubKeys":["x"]`:       "key 1 of JWTValidationPubKeys: not in PEM format",

		url + `"ClaimMappings":{"a":"x","b":"x"}`:                              `ClaimMappings contains multiple mappings for key "x"`,
		url + `"ListClaimMappings":{"a":"x","b":"x"}`:                          "ListClaimMappings contains",
		fmt.Sprintf(`"JWTValidationPubKeys":%q`, private):                      `a "PRIVATE KEY", not a PUBLIC KEY`,
		`"JWTValidationPubKeys":[` + strings.Repeat(`"",`, maxKeys) + `"one"]`: "limit of 128",
	} {
		if _, err := Parse(methodWith("%s", config)); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("Parse({%.200s}) = %v, want %s", config, err, want)
		}
	}
}

func parse(t testing.TB, settings string) *Config {
	t.Helper()
	c, err := Parse(methodWith(`"JWKSURL":"https://keys.example/"%s`, settings))
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func TestLooseTypesInConfig(t *testing.T) {
	for loose, exact := range map[string]string{
		`"ClockSkewLeeway":"-1"`:              `"ClockSkewLeeway":-1`,
		`"ClockSkewLeeway":""`:                `"ClockSkewLeeway":0`,
		`"NotBeforeLeeway":3e10`:              `"NotBeforeLeeway":"30s"`,
		`"BoundIssuer":7`:                     `"BoundIssuer":"7"`,
		`"BoundAudiences":123456789012`:       `"BoundAudiences":["123456789012"]`,
		`"ClaimMappings":[]`:                  `"ClaimMappings":{}`,
		`"ClaimMappings":[{"a":"x"},{"b":1}]`: `"ClaimMappings":{"a":"x","b":"1"}`,
	} {
		if got, want := parse(t, ","+loose).settings, parse(t, ","+exact).settings; !reflect.DeepEqual(got, want) {
			t.Errorf("Parse({%s}) = %+v, want %+v", loose, got, want)
		}
	}
}

func TestRegisteredClaims(t *testing.T) {
	const bound = `,"BoundAudiences":["a","b"],"BoundIssuer":"i"`
	const discovery, iss = `,"JWKSURL":"","OIDCDiscoveryURL":"https://i"`, `"iss":"https://i",`
	for _, c := range []struct{ settings, claims, want string }{ // the time is 1000
		{``, `"iat":900,"exp":940`, accepted},
		{``, `"iat":900,"exp":939`, "expired"},
		{``, `"iat":900,"exp":0`, "expired"},
		{``, `"nbf":1060,"exp":2000`, accepted},
		{``, `"iat":1000,"nbf":1061,"exp":2000`, "not valid yet"},
		{``, `"iat":1061,"nbf":1000,"exp":2000`, "not valid yet"},
		{``, `"iat":790`, accepted},
		{``, `"iat":789`, "expired"},
		{``, `"iat":1,"nbf":790`, accepted},
		{``, `"iat":790,"nbf":1`, accepted},
		{``, `"exp":1210`, accepted},
		{``, `"exp":1211`, "not valid yet"},
		{``, `"iat":1,"EXP":2000`, "expired"},
		{``, `"iat":1,"exp":1,"exp":2000`, "repeated"},
		{``, `"iat":1000,"exp":"2000"`, "wrong type"},
		{``, `"exp":null`, "no issue time"},
		{`,"ClockSkewLeeway":"-1s"`, `"iat":900,"exp":999`, "expired"},
		{`,"ClockSkewLeeway":"2m"`, `"iat":800,"exp":880`, accepted},
		{`,"ExpirationLeeway":-1`, `"iat":939`, "expired"},
		{`,"NotBeforeLeeway":"1h"`, `"exp":4000`, accepted},
		{``, `"iat":1000,"iss":"anybody"`, accepted},
		{``, `"iat":1000,"aud":"a"`, "no BoundAudiences"},
		{discovery, iss + `"exp":9000`, accepted},
		{discovery, iss + `"iat":2000,"exp":9000`, accepted},
		{discovery, iss + `"nbf":1061,"exp":9000`, "not valid yet"},
		{discovery, iss + `"exp":939`, "expired"},
		{discovery, iss + `"iat":1000,"nbf":1000`, "no exp claim"},
		{bound, `"iat":1000,"iss":"i","aud":"b"`, accepted},
		{bound, `"iat":1000,"iss":"i","aud":["x","a"]`, accepted},
		{bound, `"iat":1000,"iss":"i","aud":"A"`, "aud claim does not match"},
		{bound, `"iat":1000,"iss":"i"`, "aud claim does not match"},
		{bound, `"iat":1000,"aud":"a"`, "invalid issuer"},
	} {
		_, err := parse(t, c.settings).claims([]byte("{"+c.claims+"}"), time.Unix(1000, 0))
		if !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("claims({%s}) with the settings {%s} = %v, want %s", c.claims, c.settings, err, c.want)
		}
	}
}

const mappings = `,"ClaimMappings":{"v":"v","/a~1b/1/c~0":"deep"},"ListClaimMappings":{"l":"l"}`

func TestMappedClaims(t *testing.T) {
	config := parse(t, mappings)
	for claims, want := range map[string]string{
		`"other":{}`:               "map[] map[]",
		`"v":null,"l":null`:        "map[] map[]",
		`"v":"","l":[]`:            "map[v:] map[l:[]]",
		`"l":""`:                   "map[] map[l:[]]",
		`"l":["","a",""]`:          "map[] map[l:[a]]",
		`"v":"Web","l":"one"`:      "map[v:Web] map[l:[one]]",
		`"v":9007199254740993`:     "map[v:9007199254740993] map[]",
		`"l":[7.9,-0.5,15e1,true]`: "map[] map[l:[7 0 150 true]]",
		`"a/b":[0,{"c~":"x"}]`:     "map[deep:x] map[]",
		`"a/b":[0]`:                "map[] map[]",
		`"a/b":"text"`:             "map[] map[]",
		`"v":{"a":1}`:              "error converting claim 'v'",
		`"v":["a"]`:                "error converting claim 'v'",
		`"v":1e999`:                "error converting claim 'v'",
		`"l":[["a"]]`:              "error converting claim 'l'",
	} {
		mapped, err := config.claims([]byte(`{"iat":1000,`+claims+"}"), time.Unix(1000, 0))
		got := fmt.Sprint(mapped.Values, " ", mapped.Lists)
		if err != nil {
			got = err.Error()
		}
		if !strings.HasPrefix(got, want) {
			t.Errorf("claims({%s}) = %s, want %s", claims, got, want)
		}
	}
}

func TestEmptyClaimsSelectNothing(t *testing.T) {
	rule := binding.Compile(api.ACLBindingRule{Selector: `list.l is not empty or "" in list.l or value.v is not empty`})
	for claims, want := range map[string]bool{
		`"l":"a"`: true, `"l":""`: false, `"l":[""]`: false, `"l":[]`: false, `"l":null`: false, `"v":""`: false,
	} {
		mapped, err := parse(t, mappings).claims([]byte(`{"iat":1000,`+claims+"}"), time.Unix(1000, 0))
		if got := rule.Selects(mapped); err != nil || got != want {
			t.Errorf("Selects({%s}) = %t, %v; want %t", claims, got, err, want)
		}
	}
}

// FuzzClaims checks that no payload causes a panic, and that none is valid at two times that are years apart,
// unless it says so itself.
func FuzzClaims(f *testing.F) {
	f.Add([]byte(`{"iat":1000,"v":7.9,"l":["a",true],"a/b":[0,{"c~":"x"}]}`))
	f.Add([]byte(`{"nbf":4611686018427387000,"aud":[]}`))
	config := parse(f, mappings)
	f.Fuzz(func(t *testing.T, payload []byte) {
		_, early := config.claims(payload, time.Unix(1000, 0))
		_, late := config.claims(payload, time.Unix(1e9, 0))
		if text := string(payload); early == nil && late == nil && !strings.Contains(text, "exp") && !strings.Contains(text, `\u`) {
			t.Errorf("claims(%s) = nil at the times 1000 and 1e9, want an error without exp", payload)
		}
	})
}

// issuer serves documents by path. In them, URL stands for its own URL; one that begins with "->" is a redirect.
func issuer(t *testing.T, useTLS bool, documents map[string]string) (url, ca string) {
	s := httptest.NewUnstartedServer(nil)
	s.Config.ErrorLog = log.New(io.Discard, "", 0)
	address := s.Listener.Addr().String()
	if url = "http://" + address; useTLS {
		url = "https://" + address
	}
	s.Config.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		document, ok := documents[r.URL.Path]
		document = strings.NewReplacer(`"URL`, `"`+url, "HOST:PORT", address).Replace(document)
		if target, isRedirect := strings.CutPrefix(document, "->"); isRedirect {
			http.Redirect(w, r, target, http.StatusFound)
		} else if !ok {
			http.Error(w, "confidential", http.StatusNotFound)
		} else {
			_, _ = io.WriteString(w, document)
		}
	})
	t.Cleanup(s.Close)
	if !useTLS {
		s.Start()
		return url, ""
	}
	s.StartTLS()
	return url, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: s.Certificate().Raw}))
}

const wellKnown = "/.well-known/openid-configuration"

func TestSignaturesWithEachSourceOfKeys(t *testing.T) {
	a, e, d := jwttest.NewKey(t, "a", jose.RS256), jwttest.NewKey(t, "e", jose.ES256), jwttest.NewKey(t, "d", jose.EdDSA)
	url, ca := issuer(t, true, map[string]string{
		"/keys":   jwttest.Set(a, e, d),
		"/padded": "\ufeff" + regexp.MustCompile(`"[nxy]":"[^"]*`).ReplaceAllString(jwttest.Set(a, e, d), "$0="),
		wellKnown: `{"issuer":"URL","jwks_uri":"URL/keys"}`,
	})
	untidy := func(pem string) string { return "\ufeff  " + strings.ReplaceAll(pem, "\n", "\r\n  ") }
	claims := fmt.Sprintf(`{"iat":now,"exp":now+3600,"iss":%q}`, url)
	pss := a
	pss.Algorithm = jose.PS512
	parts, encode := strings.Split(a.Sign(claims), "."), base64.RawURLEncoding.EncodeToString
	const refused = "failed to verify id token signature"
	for name, source := range map[string]string{
		"JWKSURL":          fmt.Sprintf(`"JWKSURL":"%s/keys","JWKSCACert":%q`, url, ca),
		"discovery":        fmt.Sprintf(`"OIDCDiscoveryURL":%q,"OIDCDiscoveryCACert":%q`, url, ca),
		"saved on Windows": fmt.Sprintf(`"JWKSURL":"%s/padded","JWKSCACert":%q`, url, untidy(ca)),
		"static":           fmt.Sprintf(`"JWTValidationPubKeys":[%q,%q,%q]`, a.PEM(), untidy(e.PEM()), d.PEM()),
	} {
		v := newVerifier(t)
		wrongID, wrongIssuer := refused, accepted
		switch name {
		case "static": // these keys have no IDs
			wrongID = accepted
		case "discovery":
			wrongIssuer = "invalid issuer"
		}
		for _, c := range []struct{ about, algorithms, token, want string }{
			{"RS256", `"RS256"`, a.Sign(claims), accepted},
			{"white space", "", "\ufeff " + strings.Join(parts, "\n\t.") + " \r\n", accepted},
			{"padding", "", a.Sign(claims) + "==", accepted},
			{"no kid", `"RS256"`, a.Named("").Sign(claims), accepted},
			{"the kid of another key", "", a.Named("e").Sign(claims), wrongID},
			{"another issuer", "", a.Sign(`{"iat":now,"exp":now+3600,"iss":"x"}`), wrongIssuer},
			{"ES256", "", e.Sign(claims), accepted},
			{"EdDSA", "", d.Sign(claims), accepted},
			{"PS512", "", pss.Sign(claims), accepted},
			{"unlisted ES256", `"RS256"`, e.Sign(claims), refused},
			{"unlisted EdDSA", `"RS256"`, d.Sign(claims), refused},
			{"unlisted PS512", `"RS256"`, pss.Sign(claims), refused},
			{"unknown key", "", jwttest.NewKey(t, "e", jose.ES256).Sign(claims), refused},
			{"other claims", "", parts[0] + "." + encode([]byte(`{"iat":1,"exp":9999999999}`)) + "." + parts[2], refused},
			{"none", "", encode([]byte(`{"alg":"none"}`)) + "." + parts[1] + ".", refused},
			{"HS256", "", encode([]byte(`{"alg":"HS256"}`)) + "." + parts[1] + "." + parts[2], refused},
			{"two parts", "", parts[0] + "." + parts[1], "not a signed JWT"},
			{"empty", "", "", "not a signed JWT"},
		} {
			_, err := v.Verify(t.Context(), methodWith(`%s,"JWTSupportedAlgs":[%s]`, source, c.algorithms), c.token)
			if got := fmt.Sprint(err); !strings.Contains(got, c.want) || strings.Contains(got, parts[1][:20]) {
				t.Errorf("%s: Verify(JWT with %s) = %v, want %s and no part of the JWT", name, c.about, err, c.want)
			}
		}
	}
}

func TestCheckFetchesKeys(t *testing.T) {
	url, ca := issuer(t, true, map[string]string{
		"/empty":     `{"keys":[]}`,
		"/moved":     "->/empty",
		"/loop":      "->/loop",
		"/downgrade": "->http://HOST:PORT/empty",
		"/text":      "confidential",
		"/object":    "{}",
		"/many":      `{"keys":[` + strings.Repeat("{},", maxKeys) + "{}]}",
		"/large":     `{"keys":[]}` + strings.Repeat(" ", maxResponse),

		"/slash" + wellKnown: `{"issuer":"URL/slash/","jwks_uri":"URL/empty"}`,
		"/other" + wellKnown: `{"issuer":"URL","jwks_uri":"URL/empty"}`,
		"/plain" + wellKnown: `{"issuer":"URL/plain","jwks_uri":"http://HOST:PORT/empty"}`,
	})
	for _, c := range []struct{ source, path, ca, want string }{
		{"JWKS", "/moved", ca, accepted},
		{"JWKS", "/empty", "", "error checking JWKSURL: fetching keys: tls: failed to verify certificate"},
		{"JWKS", "/missing?confidential", ca, "status 404 Not Found"},
		{"JWKS", "/loop?confidential", ca, "more than 5 redirects"},
		{"JWKS", "/downgrade", ca, "without HTTPS"},
		{"JWKS", "/text", ca, "not a key set"},
		{"JWKS", "/object", ca, "not a key set"},
		{"JWKS", "/many", ca, "limit of 128"},
		{"JWKS", "/large", ca, "limit of 1048576 bytes"},
		{"OIDCDiscovery", "/slash/", ca, accepted},
		{"OIDCDiscovery", "/other", ca, "which OIDCDiscoveryURL must equal"},
		{"OIDCDiscovery", "/plain", ca, "without HTTPS"},
		{"OIDCDiscovery", "/missing", ca, "error checking OIDCDiscoveryURL: fetching keys: discovery: status 404"},
	} {
		err := newVerifier(t).Check(t.Context(), methodWith(`"%sURL":%q,"%[1]sCACert":%[3]q`, c.source, url+c.path, c.ca))
		if got := fmt.Sprint(err); !strings.Contains(got, c.want) || strings.Contains(got, "confidential") {
			t.Errorf("Check() with the %sURL %s = %v, want %s, without the URL or the response", c.source, c.path, err, c.want)
		}
	}
}

func TestKeySetRestrictsItsKeys(t *testing.T) {
	key := jwttest.NewKey(t, "e", jose.ES256)
	for edit, want := range map[string]string{
		`[{"kty":"future"},{"kty":"oct","k":"YQ"},{"use":"sig","alg":"ES256",`: accepted,
		`[{"use":"jwt-svid",`:  accepted,
		`[{"use":"x509-svid",`: "failed to verify",
		`[{"use":"enc",`:       "failed to verify",
		`[{"alg":"ES384",`:     "failed to verify",
	} {
		url, _ := issuer(t, false, map[string]string{"/": strings.Replace(jwttest.Set(key), "[{", edit, 1)})
		_, err := newVerifier(t).Verify(t.Context(), methodWith(`"JWKSURL":%q`, url), key.Sign(`{"iat":now,"exp":now+3600}`))
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("Verify() with the keys %s... = %v, want %s", edit, err, want)
		}
	}
}

func TestKeysExpireWhileTheirSourceFails(t *testing.T) {
	key, v := jwttest.NewKey(t, "e", jose.ES256), newVerifier(t)
	url, _ := issuer(t, false, nil)
	stored := methodWith(`"JWKSURL":%q`, url)
	m, err := v.use(stored)
	if err != nil {
		t.Fatal(err)
	}
	keys, err := parseKeySet([]byte(jwttest.Set(key)))
	if err != nil {
		t.Fatal(err)
	}
	for age, want := range map[time.Duration]string{23 * time.Hour: accepted, 24 * time.Hour: "fetching keys: status 404"} {
		m.good = &fetch{started: time.Now().Add(-age), keys: keys}
		if _, err := v.Verify(t.Context(), stored, key.Sign(`{"iat":now,"exp":now+3600}`)); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("Verify() with keys from %v ago = %v, want %s", age, err, want)
		}
	}
}
