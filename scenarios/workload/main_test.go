package workload

import (
	"io"
	"math"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/memberlist"

	"tribune/internal/testenv"
	"tribune/scenarios/cluster"
	"tribune/scenarios/cluster/machine"
	"tribune/scenarios/spec"
	"tribune/scenarios/suite/canary"
	"tribune/scenarios/verdict"
	"tribune/scenarios/workload/base"
	"tribune/sim"
	"tribune/sim/launch"
)

// TestMain rebuilds the test binary with the deterministic runtime.
func TestMain(m *testing.M) {
	launch.ChildMain(map[string]launch.Main{
		"canaries":   func(_ []byte, out io.Writer) { canary.World(out, canaryProgram(canaries)) },
		"controls":   func(_ []byte, out io.Writer) { canary.World(out, canaryProgram(controls)) },
		"reaping":    func(_ []byte, out io.Writer) { canary.World(out, canaryProgram(reaping)) },
		"recoveries": func(_ []byte, out io.Writer) { canary.World(out, recoveries) },

		"usage":               func(_ []byte, out io.Writer) { canary.World(out, usageOfAll) },
		"usage with restores": func(_ []byte, out io.Writer) { canary.World(out, usageWithRestores) },
	})
	if testenv.IsLong() { // only the canaries need this build
		launch.Ensure("tribune/scenarios/workload", true)
	}
	os.Exit(m.Run())
}

// canaryProgram returns a program that runs each function of list on fresh workloads, and returns the violations by
// name. The functions are canaries, or controls: correct behaviour, which no invariant may reject.
func canaryProgram(list func() map[string]func(*run)) func(*sim.World) map[string][]string {
	return func(w *sim.World) map[string][]string {
		s := spec.Defaults()
		s.Topology = spec.Topology{Servers: 3, Agents: 1, Clients: 1}
		s.Workload.Groups = spec.Sizes{spec.Contenders: 1}
		s.Workload.Sessions = spec.SessionsHealth
		s.Checks.Bounds = spec.Holds
		c := cluster.New(w, spec.NewPlan(s, 1))
		all := map[string]func(){}
		for name, canary := range list() {
			all[name] = func() { canary(newRun(*c)) }
		}
		return canary.Plant(w, all)
	}
}

// run holds the workloads that the canaries use.
type run struct {
	*base.Env
	services *services
	lock     *lock
	watches  *watches
	events   *events
	programs *programs
}

// newRun returns a run in which no client and no agent is started. It has one client agent, a1.
func newRun(c cluster.Cluster) *run {
	s := base.New(&c, cluster.NewMonitor(&c), nil)
	m := &machine.Machine{Agent: "a1", Address: "10.0.5.1", WebUp: true, JobUp: true,
		Changed: map[string]time.Duration{}}
	s.Machines.ByAgent[m.Agent] = m
	s.Machines.Groups = [][]*machine.Machine{{m}}
	return &run{
		Env:      s,
		services: &services{Env: s, lastListed: map[string]uint64{}, dns: &resolver{Env: s}},
		lock:     newLock(s),
		watches:  newWatches(s).(*watches),
		events:   &events{Env: s, received: map[string]map[string]bool{}, incarnations: map[string]int{}},
		programs: newPrograms(s).(*programs),
	}
}

func (r *run) client() *base.Client { return r.NewPlainClient(nil, "c1") }

func TestLongEachInvariantRejectsItsCanary(t *testing.T) {
	testenv.Long(t)
	found, err := canary.Result[map[string][]string](t.Context(), "canaries")
	if err != nil {
		t.Fatal(err)
	}
	calls, err := canary.Calls([]string{".", "../spec/invariant"}, "Violate")
	if err != nil {
		t.Fatal(err)
	}
	calls = slices.DeleteFunc(calls, func(c canary.Call) bool { // these packages have their own canaries
		return strings.HasPrefix(c.Where, "audit/") || strings.HasPrefix(c.Where, "tenants/") ||
			strings.HasPrefix(c.Where, "logins/")
	})
	if names := canary.Checks(calls); len(names) < 20 {
		t.Errorf("Calls() found %d invariants, want at least 20: %q", len(names), names)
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
	if err != nil {
		t.Fatal(err)
	}
	if len(found) < 15 {
		t.Errorf("%d controls ran, want at least 15", len(found))
	}
	for name, violations := range found {
		if len(violations) > 0 {
			t.Errorf("%s: violations = %q, want none", name, violations)
		}
	}
}

// reaping returns a control that needs a world of its own, since it ends an invariant.
func reaping() map[string]func(*run) {
	return map[string]func(*run){"reaped": func(r *run) {
		time.Sleep(72 * time.Hour)
		r.services.lastListed["a1"] = 1
		r.services.checkNodesStay(nil, 2)
	}}
}

func TestLongNodeMayGoAfterTheReconnectTimeout(t *testing.T) {
	testenv.Long(t)
	found, err := canary.Result[map[string][]string](t.Context(), "reaping")
	if violations, ran := found["reaped"]; err != nil || !ran || len(violations) > 0 {
		t.Errorf("checkNodesStay() after three days reports %q, and the error %v; want neither", found, err)
	}
}

func TestLongRecoveryConditionsRejectTheirCanaries(t *testing.T) {
	testenv.Long(t)
	found, err := canary.Result[map[string]string](t.Context(), "recoveries")
	if err != nil {
		t.Fatal(err)
	}
	if reason := found["no canary"]; reason != "" {
		t.Errorf("recovery check of a healthy cluster = %q, want no failure", reason)
	}
	delete(found, "no canary")
	missing := map[string]bool{}
	for field := range reflect.TypeFor[verdict.Recovered]().Fields() {
		missing[field.Name] = field.Name != "Write" && field.Name != "Tokens" // see Probe, and package tenants
	}
	for name, reason := range found {
		if reason == "" {
			t.Errorf("canary %q: recovery check passed, want a failure", name)
		}
		field, _, _ := strings.Cut(name, ", ")
		missing[field] = false
	}
	for field, isMissing := range missing {
		if isMissing {
			t.Errorf("verdict.Recovered.%s has no canary; add one to recovery_test.go", field)
		}
	}
}

func TestFalsePositiveWindowCoversTheFailureDetector(t *testing.T) {
	c := memberlist.DefaultLANConfig()
	for _, members := range []int{5, 12, 221} {
		s := spec.Defaults()
		s.Topology.Servers = 3
		s.Topology.Agents = members - 3
		suspicion := float64(c.SuspicionMult*c.SuspicionMaxTimeoutMult) * max(1,
			math.Log10(float64(members))) * float64(c.ProbeInterval)
		want := time.Duration(c.AwarenessMaxMultiplier)*c.ProbeInterval + time.Duration(suspicion) + time.Second
		w := &services{Env: &base.Env{Plan: new(spec.NewPlan(s, 1))}}
		if got := w.falsePositiveWindow(); got < want {
			t.Errorf("falsePositiveWindow() for %d members = %v, want at least %v", members, got, want)
		}
	}
}
