// Package loginmodel is the reference model of logins, after docs/reference/permissions.md: which JWTs an auth method
// accepts, and what their tokens may do. It shares no code with the agent.
//
//   - loginmodel.go: the possible outcomes of a login.
//   - keys.go: the keys that a server may have.
//   - rules.go: binding rules.
//
// Each client of the group logins is the key server of its own auth methods. It publishes and withdraws keys, fails,
// responds slowly and stalls. The times in a JWT are checked against the leader's clock, unless the leader changes or
// a fault begins during the login.
//
// A key server counts as reachable in a fast cluster (docs/internals/invariants.md) while it is healthy, and there are no faults but
// partitions, crashes, restarts and clock jumps. If it has been reachable for 15 s, a key must work 3 s after its
// publication. A key that a method was created with must work as long as the leader stays, even in an outage.
package loginmodel

import (
	"slices"
	"strings"
	"time"

	"tribune/scenarios/model/aclmodel"
)

// An Outcome is the result of a login, or a set of possible results.
type Outcome uint8

// The outcomes, in the order of a server's checks.
const (
	NoMethod Outcome = 1 << iota
	BadSignature
	BadClaims
	BadName // a rule binds an invalid name
	Unbound // no rule grants anything
	Accepted
)

func (o Outcome) String() string {
	var names []string
	for i, name := range []string{"unknown method", "bad signature", "bad claims", "bad name", "nothing bound", "accepted"} {
		if o&(1<<i) != 0 {
			names = append(names, name)
		}
	}
	return strings.Join(names, " or ")
}

// A Method is an auth method with the default leeways, and its rules.
type Method struct {
	Algorithms []string // empty: all
	Audience   string
	Discovery  bool // the keys come from OIDCDiscoveryURL
	Rules      []Rule
	Links      map[Grant]aclmodel.Rules // the roles and policies that exist
}

// A JWT is what a client presents. A zero time is absent.
type JWT struct {
	Algorithm                   string
	Audience                    string
	IssuedAt, NotBefore, Expiry time.Time
	Values                      map[string]string
	Groups                      []string
}

// A Login is one request, with the circumstances that decide its outcome.
type Login struct {
	JWT
	Key
	Call, Return time.Duration
	// The leader's wall clock was between these times. They are zero if that is unknown.
	Earliest, Latest time.Time
	MayBeDeleted     bool // the deletion of the method has been requested
}

// Predict returns the possible outcomes of a login, and the sorted grants of its token if it is accepted.
func (m Method) Predict(l Login) (possible Outcome, grants []Grant) {
	if l.MayBeDeleted {
		possible = NoMethod
	}
	if len(m.Algorithms) > 0 && !slices.Contains(m.Algorithms, l.Algorithm) || !l.MayWork(l.Call, l.Return) {
		return possible | BadSignature, nil
	}
	if !l.mustWork(l.Call, l.Return) {
		possible |= BadSignature
	}
	begin, end, hasTimes := l.validity(m.Discovery)
	known := !l.Latest.IsZero()
	if !hasTimes || l.Audience != m.Audience || known && (l.Latest.Before(begin) || l.Earliest.After(end)) {
		return possible | BadClaims, nil
	}
	if !known || l.Earliest.Before(begin) || l.Latest.After(end) {
		possible |= BadClaims
	}
	outcome, grants := m.bind(l.JWT)
	return possible | outcome, grants
}

// validity returns the first and the last time on a server's clock at which the JWT is valid.
func (j JWT) validity(discovery bool) (begin, end time.Time, hasTimes bool) {
	const tolerance, lifetime = time.Minute, 150 * time.Second
	begin, end = slices.MaxFunc([]time.Time{j.IssuedAt, j.NotBefore}, time.Time.Compare), j.Expiry
	switch {
	case discovery:
		return j.NotBefore.Add(-tolerance), end.Add(tolerance), !end.IsZero()
	case begin.IsZero() && end.IsZero():
		return begin, end, false
	case begin.IsZero():
		begin = end.Add(-lifetime)
	case end.IsZero():
		end = begin.Add(lifetime)
	}
	return begin.Add(-tolerance), end.Add(tolerance), true
}
