package logins

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"

	"tribune/scenarios/model/loginmodel"
	"tribune/scenarios/workload/base"
	"tribune/sim/trace"
)

// The algorithms of the keys. RSA would cost more processor time than the rest of a login.
const (
	edDSA = "EdDSA"
	es256 = "ES256"
)

const audience = "tribune"

// A key signs JWTs.
type key struct {
	id, algorithm string
	private       crypto.Signer
	published     loginmodel.Period
}

func newKey(id, algorithm string) *key {
	k := &key{id: id, algorithm: algorithm}
	var err error
	if algorithm == edDSA {
		_, k.private, err = ed25519.GenerateKey(rand.Reader)
	} else {
		k.private, err = ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	}
	must(err)
	return k
}

// must panics on an error whose inputs come from this package.
func must(err error) {
	if err != nil {
		panic(err)
	}
}

func (k *key) isPublished() bool { return k.published.Until == loginmodel.Forever }

func (k *key) sign(issuer string, j loginmodel.JWT) string {
	signer, err := jose.NewSigner(jose.SigningKey{
		Algorithm: jose.SignatureAlgorithm(k.algorithm), Key: jose.JSONWebKey{Key: k.private, KeyID: k.id},
	}, nil)
	must(err)
	token, err := jwt.Signed(signer).Claims(jwt.Claims{
		Issuer: issuer, Audience: jwt.Audience{j.Audience},
		IssuedAt: jwt.NewNumericDate(j.IssuedAt), NotBefore: jwt.NewNumericDate(j.NotBefore), Expiry: jwt.NewNumericDate(j.Expiry),
	}).Claims(map[string]any{"workload": j.Values, "groups": j.Groups}).Serialize()
	must(err)
	return token
}

// A condition is how a key server responds.
type condition string

const (
	healthy condition = "healthy"
	failing condition = "failing"
	slow    condition = "slow"
	stalled condition = "stalled"
)

// issuerOf returns the URL of a method's issuer, which is also that of its key set.
func (c *client) issuerOf(m *method) string { return "http://" + c.Name + "/" + m.name }

// serveKeys serves the key set or the discovery document of the method that the path names.
func (c *client) serveKeys(w http.ResponseWriter, r *http.Request) {
	path, isDiscovery := strings.CutSuffix(r.URL.Path, "/.well-known/openid-configuration")
	m := c.methods[strings.TrimPrefix(path, "/")]
	if m == nil || m.condition == failing {
		w.WriteHeader(http.StatusServiceUnavailable)
		return
	}
	if isDiscovery {
		fmt.Fprintf(w, `{"issuer": %q, "jwks_uri": %[1]q}`, c.issuerOf(m))
		return
	}
	set := jose.JSONWebKeySet{Keys: []jose.JSONWebKey{}}
	for _, k := range m.keys {
		if k.isPublished() {
			set.Keys = append(set.Keys, jose.JSONWebKey{Key: k.private.Public(), KeyID: k.id})
		}
	}
	switch m.condition {
	case slow:
		base.Sleep(r.Context(), 2*time.Second)
	case stalled:
		base.Sleep(r.Context(), time.Minute)
	}
	_ = json.NewEncoder(w).Encode(set) // the agent may have given up
}

func (c *client) publish(m *method, algorithm string) {
	k := newKey(c.NewValue(), algorithm)
	k.published = loginmodel.Period{From: c.World.Now(), Until: loginmodel.Forever}
	m.keys = append(m.keys, k)
	c.World.Recordf(trace.Op, c.Name, "", "publish the key %s of %s", k.id, m.name)
}

func (c *client) withdraw(m *method, k *key) {
	if k.isPublished() {
		k.published.Until = c.World.Now()
		c.World.Recordf(trace.Op, c.Name, "", "withdraw the key %s of %s", k.id, m.name)
	}
}

// changeIssuer sometimes publishes or withdraws a key of a method, or begins or ends an outage of its key server.
func (c *client) changeIssuer(m *method) {
	before := m.condition
	switch n := c.Rand.IntN(16); {
	case before != healthy && (n < 2 || c.Healed > 0), before == stalled && n < 6: // a stall also holds up the client
		m.condition, m.outages[len(m.outages)-1].Until = healthy, c.World.Now()
	case before == healthy && n == 0 && c.Healed == 0:
		m.condition = pick(c, failing, failing, slow, stalled)
		m.outages = append(m.outages, loginmodel.Period{From: c.World.Now(), Until: loginmodel.Forever})
	case n == 2 || n == 3:
		c.publish(m, pick(c, edDSA, es256))
	case n == 4:
		c.withdraw(m, pick(c, m.keys...))
	}
	if m.condition != before {
		c.World.Recordf(trace.Op, c.Name, "", "the key server of %s is %s", m.name, m.condition)
	}
}

// anyKey returns a current or former key of a method, or sometimes a forgery with the ID of one.
func (c *client) anyKey(m *method) *key {
	k := pick(c, m.keys...)
	if c.Rand.IntN(8) == 0 {
		return newKey(k.id, k.algorithm)
	}
	return k
}

// validJWT returns a JWT that is valid by the leader's clock, and for which each method binds a service.
func (c *client) validJWT() loginmodel.JWT {
	now := c.observe().clock.Truncate(time.Second)
	return loginmodel.JWT{
		Audience: audience, IssuedAt: now, Expiry: now.Add(time.Hour), Values: map[string]string{"svc": "web"},
	}
}

// randomJWT returns a JWT whose times may be missing, or near the limits of the leeways.
func (c *client) randomJWT() loginmodel.JWT {
	j := c.validJWT()
	now := j.IssuedAt
	around := func(seconds int) time.Time {
		return now.Add(time.Duration(seconds+pick(c, -30, -2, 2, 30)) * time.Second)
	}
	switch c.Rand.IntN(16) {
	case 0, 1:
		j.IssuedAt, j.Expiry = now.Add(-time.Hour), around(-60)
	case 2:
		j.NotBefore = around(60)
	case 3:
		j.IssuedAt, j.Expiry = around(-210), time.Time{}
	case 4:
		j.IssuedAt, j.Expiry = time.Time{}, pick(c, around(210), time.Time{})
	case 5:
		j.Audience = "another"
	case 6:
		j.Expiry = time.Time{}
	case 7:
		j.IssuedAt = time.Time{}
	}
	j.Values["svc"] = pick(c, "web", "web", "web", "Web", "db", "db", "web.v1", "")
	if c.Rand.IntN(3) == 0 {
		delete(j.Values, "svc")
	}
	if c.Rand.IntN(4) > 0 {
		j.Values["team"] = pick(c, "red", "Red", "blue")
	}
	j.Groups = pick(c, nil, []string{""}, []string{"dev"}, []string{"dev", "ops"})
	return j
}
