package logins

import (
	"io"
	"os"
	"testing"
	"time"

	"tribune/internal/testenv"
	"tribune/scenarios/cluster"
	"tribune/scenarios/model/aclmodel"
	"tribune/scenarios/model/loginmodel"
	"tribune/scenarios/spec"
	"tribune/scenarios/suite/canary"
	"tribune/scenarios/workload/base"
	"tribune/sim"
	"tribune/sim/launch"
	"tribune/sim/nemesis"
)

// TestMain rebuilds the test binary with the deterministic runtime.
func TestMain(m *testing.M) {
	launch.ChildMain(map[string]launch.Main{"canaries": plant(canaries()), "controls": plant(controls())})
	if testenv.IsLong() { // only the canaries need this build
		launch.Ensure("tribune/scenarios/workload/logins", true)
	}
	os.Exit(m.Run())
}

// plant returns a program that runs each case in a cluster without agents, and writes the violations by name.
func plant(cases map[string]func(*client)) launch.Main {
	return func(_ []byte, out io.Writer) {
		canary.World(out, func(w *sim.World) map[string][]string {
			c := cluster.New(w, spec.NewPlan(spec.Defaults(), 1))
			all := map[string]func(){}
			for name, run := range cases {
				all[name] = func() { run(&client{Client: base.New(c, cluster.NewMonitor(c), nil).NewPlainClient(nil, "c1")}) }
			}
			return canary.Plant(w, all)
		})
	}
}

func TestLongEachInvariantRejectsItsCanary(t *testing.T) {
	testenv.Long(t)
	found, err := canary.Result[map[string][]string](t.Context(), "canaries")
	if err != nil {
		t.Fatal(err)
	}
	calls, err := canary.Calls([]string{".", "../../spec/invariant"}, "Violate")
	if err != nil || len(calls) == 0 {
		t.Fatalf("Calls() = %v, %v; want the checks of this package", calls, err)
	}
	for _, missing := range canary.Missing(calls, found) {
		t.Error(missing)
	}
}

func TestLongInvariantsAcceptCorrectBehaviour(t *testing.T) {
	testenv.Long(t)
	found, err := canary.Result[map[string][]string](t.Context(), "controls")
	if err != nil || len(found) != len(controls()) {
		t.Fatalf("Result(controls) = %v, %v; want an entry for each control", found, err)
	}
	for name, violations := range found {
		if len(violations) > 0 {
			t.Errorf("%s: violations = %q, want none", name, violations)
		}
	}
}

// loginCase is a login at 100 s for the service web, at a leader that does not change.
type loginCase struct {
	got       loginmodel.Outcome
	service   string        // that was granted
	withdrawn time.Duration // when the key was; 0: never
	age       time.Duration // of the JWT
	faults    []nemesis.FaultRecord
}

func (l loginCase) check(c *client) {
	m := &method{Method: loginmodel.Method{Rules: []loginmodel.Rule{{If: loginmodel.Has("svc"), Type: loginmodel.Service, Claim: "svc"}}}}
	k := &key{published: loginmodel.Period{Until: loginmodel.Forever}}
	if l.withdrawn > 0 {
		k.published.Until = l.withdrawn
	}
	now := observation{100 * time.Second, leader{"s1", 1}, time.Now()}
	j := loginmodel.JWT{IssuedAt: now.clock.Add(-l.age), Values: map[string]string{"svc": "web"}}
	login := circumstances(base.FaultLog{Scenario: spec.Defaults(), Faults: l.faults}, m, k, j, now, now)
	c.checkLogin(m, login, l.got, []loginmodel.Grant{loginmodel.NewGrant(loginmodel.Service, l.service)})
}

func faultAt(at time.Duration, kind string) []nemesis.FaultRecord {
	effects := nemesis.Topology{}.EffectsOf(nemesis.Fault{Kind: kind})
	return []nemesis.FaultRecord{{At: at, Until: at + time.Second, Kind: kind, Effects: effects}}
}

func used(state tokenState, found, allowed bool) func(*client) {
	return func(c *client) { c.checkUse(&token{state: state}, found, aclmodel.Decision{Allowed: allowed}) }
}

const accepted = loginmodel.Accepted

func canaries() map[string]func(*client) {
	return map[string]func(*client){
		"login matches model, expired JWT":      loginCase{got: accepted, service: "web", age: time.Hour}.check,
		"login matches model, wrong service":    loginCase{got: accepted, service: "db"}.check,
		"login matches model, wrong permission": used(live, true, true),
		"withdrawn key fails": loginCase{
			got: accepted, service: "web", withdrawn: 20 * time.Second, faults: faultAt(time.Minute, "partition"),
		}.check,
		"valid login works, refused":       loginCase{got: loginmodel.BadSignature}.check,
		"valid login works, unknown token": used(live, false, false),
		"valid login works, no recovery": func(c *client) {
			c.AdminSecret, c.waitingFor = "secret", "a login"
			(&workload{Env: c.Env, all: []*client{c}}).Settle(nil)
		},
		"login stays local":              func(c *client) { c.checkOtherIndex(&token{index: 7}, "the roles", 7) },
		"token ends with logout":         used(loggedOut, true, false),
		"token ends with method, used":   used(methodDeleted, true, false),
		"token ends with method, listed": func(c *client) { c.checkRemains(&method{}, false, 0, 1) },
	}
}

func controls() map[string]func(*client) {
	return map[string]func(*client){
		"key withdrawn before a pause": loginCase{
			got: accepted, service: "web", withdrawn: 20 * time.Second, faults: faultAt(time.Minute, "pause"),
		}.check,
		"clock jump during the login": loginCase{got: loginmodel.BadClaims, faults: faultAt(100*time.Second, "clock-jump")}.check,
		"fetch fails after a reset":   loginCase{got: loginmodel.BadSignature, faults: faultAt(99*time.Second, "reset")}.check,
		"token without permissions":   used(live, true, false),
	}
}
