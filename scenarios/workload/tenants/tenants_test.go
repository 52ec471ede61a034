package tenants

import (
	"errors"
	"io"
	"os"
	"testing"
	"time"

	"github.com/hashicorp/consul/api"

	"tribune/internal/testenv"
	"tribune/scenarios/cluster"
	"tribune/scenarios/model/aclmodel"
	"tribune/scenarios/spec"
	"tribune/scenarios/suite/canary"
	"tribune/scenarios/workload/base"
	"tribune/sim"
	"tribune/sim/launch"
	"tribune/sim/nemesis"
)

// TestMain rebuilds the test binary with the deterministic runtime.
func TestMain(m *testing.M) {
	launch.ChildMain(map[string]launch.Main{
		"canaries": plant(canaries()),
		"controls": plant(controls()),
	})
	if testenv.IsLong() { // only the canaries need this build
		launch.Ensure("tribune/scenarios/workload/tenants", true)
	}
	os.Exit(m.Run())
}

// plant returns a program that runs each case in a cluster without agents, and writes the violations by name.
func plant(cases map[string]func(*base.Env)) launch.Main {
	return func(_ []byte, out io.Writer) {
		canary.World(out, func(w *sim.World) map[string][]string {
			c := cluster.New(w, spec.NewPlan(spec.Defaults(), 1))
			all := map[string]func(){}
			for name, run := range cases {
				all[name] = func() { run(base.New(c, cluster.NewMonitor(c), nil)) }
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
	for name, violations := range found {
		if len(violations) == 0 {
			t.Errorf("canary %q: no violation reported, want at least one", name)
		}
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

func TestWaitingTenantHasNotSettled(t *testing.T) {
	w := workload{all: []*tenant{{}, {waitingFor: "a management token"}}}
	const want = "tenant2 waits for a management token"
	if ok, reason := w.settled(); ok || reason != want {
		t.Errorf("settled() = %t, %q; want false, %q", ok, reason, want)
	}
}

// cutLink returns the faults of a run in which the link between dc1 and dc2 is cut from 20 s to until, or
// permanently if until is 0.
func cutLink(until time.Duration) faultLog {
	s := spec.Defaults()
	s.Datacenters = []spec.Datacenter{{Region: "us-east-1"}, {Region: "eu-west-1"}}
	cut := nemesis.FaultRecord{At: 20 * time.Second, Until: until, Kind: "partition", Sites: []string{"dc1", "dc2"}}
	return faultLog{base.FaultLog{Scenario: s, Faults: []nemesis.FaultRecord{cut}}}
}

// tokenUsed returns a test case that checks the response filled in by respond.
// The token may read the key "a" from 11 s until its deletion at 25 s,
// and the link to dc2 is cut from 20 s to 30 s.
func tokenUsed(agent string, mode tokenMode, call time.Duration, respond func(*tokenUse)) func(*base.Env) {
	return func(r *base.Env) {
		tok := new(token)
		tok.Versions = []aclmodel.Version{
			{Exists: true, Rules: aclmodel.Rules{{Resource: "key", Name: "a"}}, Called: 10 * time.Second, Acknowledged: 11 * time.Second},
			{Called: 24 * time.Second, Acknowledged: 25 * time.Second},
		}
		u := tokenUse{token: tok, agent: agent, call: call, permission: aclmodel.Permission{Resource: "key"}}
		u.mode, u.Return = mode, call
		respond(&u)
		(&tenant{Client: r.NewPlainClient(nil, "c1")}).checkUse(cutLink(30*time.Second), u)
	}
}

func allowedKey(name string, age time.Duration) func(*tokenUse) {
	return func(u *tokenUse) {
		u.addDecision(name, true)
		u.meta = &api.QueryMeta{LastContact: age}
	}
}

func tokenNotFound(u *tokenUse) { u.NotFound = true }

func byDownPolicy(u *tokenUse) { u.downPolicy = true }

func deletionFailedInSecondary(home int) func(*base.Env) {
	return func(r *base.Env) {
		(&tenant{Client: r.NewPlainClient(nil, "c1")}).checkFailedDeletion(cutLink(0), &token{home: home}, "dc2-s1", time.Minute, errors.New("timeout"))
	}
}

func forbiddenEventFired(result error) func(*base.Env) {
	return func(r *base.Env) {
		(&tenant{Client: r.NewPlainClient(nil, "c1"), permanent: &token{accessor: "a"}}).checkForbiddenEvent("a1", result)
	}
}

// certificateReceived returns a test case in which a token that could write the service "a", until its deletion, gets a certificate.
func certificateReceived(service string) func(*base.Env) {
	return func(r *base.Env) {
		tok := new(token)
		tok.Versions = []aclmodel.Version{{Exists: true, Rules: aclmodel.Rules{{Resource: "service", Name: "a", Level: aclmodel.Write}}}, {}}
		(&tenant{Client: r.NewPlainClient(nil, "c1")}).checkCertificate("a1", tok, service)
	}
}

func canaries() map[string]func(*base.Env) {
	return map[string]func(*base.Env){
		"permissions match rules":                                        tokenUsed("s1", modeStale, 21*time.Second, allowedKey("b", 0)),
		"revocation takes effect, consistent read after the deletion":    tokenUsed("s1", modeConsistent, 25*time.Second, allowedKey("a", 0)),
		"revocation takes effect, default read after the deletion":       tokenUsed("s1", modeDefault, 25*time.Second, allowedKey("a", 0)),
		"revocation takes effect, permissions older than the stale data": tokenUsed("s1", modeStale, 29*time.Second, allowedKey("a", time.Second)),
		"revocation takes effect, deletion never replicated":             tokenUsed("dc2-s1", modeConsistent, 2*time.Minute, allowedKey("a", 0)),
		"revocation takes effect, permissions cached beyond the TTL":     tokenUsed("a1", modeAgent, 2*time.Minute, allowedKey("a", 0)),
		"valid token works, new token unknown on a follower":             tokenUsed("s2", modeStale, 11*time.Second, tokenNotFound),
		"valid token works, token unknown in a cut-off secondary":        tokenUsed("dc2-s1", modeDefault, 22*time.Second, tokenNotFound),
		"valid token works, down policy after the outage":                tokenUsed("a1", modeAgent, 2*time.Minute, byDownPolicy),
		"revocation available":                                           deletionFailedInSecondary(1),
		"revocation ends queries":                                        tokenUsed("s1", modeDefault, 2*time.Minute, func(u *tokenUse) { u.blocks, u.NotFound = true, true }),
		"permissions match rules, token without its policy": func(r *base.Env) {
			(&tenant{Client: r.NewPlainClient(nil, "c1")}).checkLinks(&token{links: 1}, "dc2-s1", &api.ACLToken{})
		},
		"permissions match rules, event at an agent without ACLs": forbiddenEventFired(nil),
		"permissions match rules, certificate of another service": certificateReceived("b"),
		"single bootstrap": func(r *base.Env) {
			w := &workload{Env: r, bootstrapped: []string{"first"}}
			w.checkManagement([]*api.ACLTokenListEntry{{SecretID: "second"}})
		},
	}
}

func controls() map[string]func(*base.Env) {
	return map[string]func(*base.Env){
		"permissions as old as the stale data":     tokenUsed("s1", modeStale, 29*time.Second, allowedKey("a", 5*time.Second)),
		"deletion not replicated while cut off":    tokenUsed("dc2-s1", modeConsistent, 29*time.Second, allowedKey("a", 0)),
		"event denied at an agent without ACLs":    forbiddenEventFired(errors.New("denied")),
		"certificate kept for a deleted token":     certificateReceived("a"),
		"down policy during an outage":             tokenUsed("dc2-s1", modeAgent, 22*time.Second, byDownPolicy),
		"global token not revocable while cut off": deletionFailedInSecondary(0),
	}
}
