package loginmodel

import (
	"fmt"
	"testing"
	"time"

	"tribune/scenarios/model/aclmodel"
)

func TestPredict(t *testing.T) {
	const s = time.Second
	method := Method{
		Algorithms: []string{"EdDSA"}, Audience: "a",
		Rules: []Rule{{Has("svc"), Service, "x-", "svc"}, {Lacks("svc"), Role, "x-", "team"}, {InAnyGroup(), Node, "n", ""}},
		Links: map[Grant]aclmodel.Rules{"role x-red": {}},
	}
	now := time.Unix(1e9, 0)
	const accepted, either = "accepted [service x-web]", "bad signature or accepted [service x-web]"
	for name, c := range map[string]struct {
		change func(*Login) // of a valid login at 200 s
		want   string
	}{
		"valid":          {func(*Login) {}, accepted},
		"two rules":      {func(l *Login) { l.Groups = []string{"ops"} }, "accepted [node n service x-web]"},
		"empty group":    {func(l *Login) { l.Groups = []string{""} }, accepted},
		"role":           {func(l *Login) { l.Values = map[string]string{"team": "Red"} }, "accepted [role x-red]"},
		"missing role":   {func(l *Login) { l.Values = nil }, "nothing bound []"},
		"empty claim":    {func(l *Login) { l.Values["svc"] = "" }, "bad name []"},
		"algorithm":      {func(l *Login) { l.Algorithm = "ES256" }, "bad signature []"},
		"audience":       {func(l *Login) { l.Audience = "b" }, "bad claims []"},
		"no times":       {func(l *Login) { l.IssuedAt = time.Time{} }, "bad claims []"},
		"old":            {func(l *Login) { l.IssuedAt = now.Add(-210 * s) }, accepted},
		"too old":        {func(l *Login) { l.IssuedAt = now.Add(-211 * s) }, "bad claims []"},
		"unknown clock":  {func(l *Login) { l.Earliest, l.Latest = time.Time{}, time.Time{} }, "bad claims or " + accepted},
		"being deleted":  {func(l *Login) { l.MayBeDeleted = true }, "unknown method or " + accepted},
		"forged":         {func(l *Login) { l.Published = Period{} }, "bad signature []"},
		"just published": {func(l *Login) { l.Published.From = 199 * s }, either},
		"just withdrawn": {func(l *Login) { l.Published.Until = 131 * s }, either},
		"withdrawn":      {func(l *Login) { l.Published.Until = 129 * s }, "bad signature []"},
		"withdrawn, outage since": {func(l *Login) {
			l.Published.Until, l.Outages = 100*s, []Period{{160 * s, 161 * s}}
		}, either},
		"withdrawn, outage long after": {func(l *Login) {
			l.Published.Until, l.Outages = 100*s, []Period{{171 * s, Forever}}
		}, "bad signature []"},
		"outage, new leader":  {func(l *Login) { l.Outages = []Period{{190 * s, Forever}} }, either},
		"outage, same leader": {func(l *Login) { l.Outages, l.SameLeader = []Period{{190 * s, Forever}}, true }, accepted},
	} {
		l := Login{
			JWT:  JWT{Algorithm: "EdDSA", Audience: "a", IssuedAt: now, Values: map[string]string{"svc": "Web"}},
			Key:  Key{Published: Period{s, Forever}, Created: s},
			Call: 200 * s, Return: 200 * s, Earliest: now, Latest: now,
		}
		c.change(&l)
		if got := fmt.Sprint(method.Predict(l)); got != c.want {
			t.Errorf("%s: Predict() = %s, want %s", name, got, c.want)
		}
	}
}
