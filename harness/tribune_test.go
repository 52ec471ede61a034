package harness

import (
	"context"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"tribune/harness/internal/hazard"
	"tribune/sim"
	"tribune/sim/nemesis"
)

// These tests run no case, which would compile the agent. examples/leader runs some.

// application returns a change that gives a system four nodes and a cluster, after the given change.
func application(change func(*System)) func(*System) {
	return func(s *System) {
		s.Nodes = []string{"a", "b", "c", "d"}
		s.Program = nil
		s.Main = func(string) sim.Main { return sim.Main{Package: "example.com/app"} }
		change(s)
		*s = WithTribune(*s)
	}
}

func TestOnlyASystemWithTribuneLinksTheAgent(t *testing.T) {
	plain := System{Nodes: []string{"a"}, Main: func(string) sim.Main { return sim.Main{Func: func() {}} }}
	if got := (Systems{"s": plain}).programs(); len(got) > 0 {
		t.Errorf("programs() without WithTribune = %q, want none", got)
	}
	if got := (Systems{"s": WithTribune(plain)}).programs(); !slices.Equal(got, []string{agentPackage}) {
		t.Errorf("programs() with WithTribune = %q, want the agent", got)
	}
}

func TestWithTribuneKeepsSettings(t *testing.T) {
	given := map[string]Wait{"b": {For: "a:80"}, "c": {Delay: time.Minute}}
	s, err := systemWith(application(func(s *System) {
		s.Serving = []string{"b"}
		s.Order = given
		s.Duration = time.Hour
		s.Faults.Targets = []string{"a"}
	})).get("s")
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		field     string
		got, want any
	}{
		{"Serving", s.Serving, []string{"b"}},
		{"Duration", s.Duration, time.Hour},
		{"Settle", s.Settle, sessionSettle},
		{"Faults.Targets", s.Faults.Targets, []string{"a"}},
		{"Order[b]", s.Order["b"], given["b"]},
		{"Order[c].Delay", s.Order["c"].Delay, time.Minute + time.Second},
		{"Order[d].For", s.Order["d"].For, "tribune1:8500"},
		{"length of the caller's Order", len(given), 2},
	} {
		if !reflect.DeepEqual(c.got, c.want) {
			t.Errorf("WithTribune(): %s = %v, want %v", c.field, c.got, c.want)
		}
	}
}

func TestWithTribuneRefusesUnfitSystems(t *testing.T) {
	for want, change := range map[string]func(*System){
		"WithTribune needs a system with a Main": func(s *System) { s.Main = nil },
		"it has no Nodes":                        func(s *System) { s.Nodes = nil },
		"two nodes are called tribune2":          func(s *System) { s.Nodes = []string{"tribune2"} },
	} {
		if _, err := systemWith(application(change)).get("s"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("get() = %v, want an error with %q", err, want)
		}
	}
}

func TestNodeLearnsItsAgent(t *testing.T) {
	c := cluster{application: []string{"a", "b"}, servers: []string{"s1", "s2", "s3"}}
	given := sim.Main{Args: []string{"-consul={agent}"}, Env: []string{"URL=http://{agent}"}, Files: map[string]string{"f": "{agent}"}}
	want := sim.Main{
		Args: []string{"-consul=s2:8500"}, Env: []string{"URL=http://s2:8500"}, Files: map[string]string{"f": "s2:8500"},
		Inherited: []string{"CONSUL_HTTP_ADDR=s2:8500"},
	}
	c.connect("a", given) // must not change what the next node gets
	if got := c.connect("b", given); !reflect.DeepEqual(got, want) {
		t.Errorf("connect(b) = %+v, want %+v", got, want)
	}
}

func TestDefaultFaultsOutlastASession(t *testing.T) {
	// With the defaults of Consul's client: twice the TTL, the lock-delay, and the pause between attempts.
	const takeover = 2*15*time.Second + 15*time.Second + 5*time.Second
	targets := map[string]bool{}
	for i, c := range generatedCases(t, Bounds{}, application(func(*System) {})) {
		for _, f := range c.Faults {
			targets[f.Target] = true
		}
		isOutage := func(f nemesis.Fault) bool { return f.For.Duration > takeover }
		if fresh := i%4 == 0; fresh && !slices.ContainsFunc(c.Faults, isOutage) {
			t.Errorf("generated %s, want a fault of over %v", oneLine(c), takeover)
		}
	}
	for _, want := range []string{"random", hazard.AnyServer, mostServers} {
		if !targets[want] {
			t.Errorf("generated faults with the targets %v, want also %q", targets, want)
		}
	}
}

func TestActionsAndOwnTargetsSpareTheServers(t *testing.T) {
	for _, targets := range [][]string{nil, {"random"}} {
		change := application(func(s *System) {
			s.Goals = []Goal{{Name: "compacting", Line: "compacting"}}
			s.Actions = []Action{{Name: "flush", Do: func(context.Context, *Operator) error { return nil }}}
			s.Faults = nemesis.Mix{Kinds: []string{"kill"}, Targets: targets, Triggered: 50}
		})
		for _, c := range generatedCases(t, Bounds{}, change) {
			for _, f := range c.Faults {
				followsAnyNode := f.Target == "peer" || f.Target == "here" && f.Of != hazard.AnyOwnNode && f.On != "action-begins"
				hitsServer := followsAnyNode || strings.Contains(f.Target, hazard.AnyServer)
				if hitsServer && (f.Kind == "flush" || targets != nil) {
					t.Fatalf("with the targets %q, generated %s with target %q and of %q; want it to spare the servers",
						targets, f.Kind, f.Target, f.Of)
				}
			}
		}
	}
}

func TestWithLocalAgentsPutsAnAgentBesideEachNode(t *testing.T) {
	s, err := systemWith(func(s *System) {
		withProxies(s)
		*s = WithLocalAgents(*s, "log_level = 1")
	}).get("s")
	if err != nil {
		t.Fatal(err)
	}
	agent := strings.Join(s.mainOf("b/agent").Args, " ")
	afterAgent := Wait{For: "b/agent:8500", Path: "/v1/catalog/nodes", Delay: time.Second}
	for _, c := range []struct {
		what      string
		got, want any
	}{
		{"sidecars", s.sidecarNames(), []string{"db/proxy", "a/proxy", "b/proxy", "db/agent", "a/agent", "b/agent"}},
		{"Order[b]", s.Order["b"], afterAgent},
		{"Order[b/proxy]", s.Order["b/proxy"], afterAgent},
		{"Order[b/agent]", s.Order["b/agent"], Wait{}},
		{"URL of the probe", s.url(afterAgent), "http://b:8500/v1/catalog/nodes"},
		{"environment of b", s.cluster.connect("b", sim.Main{}).Inherited, []string{"CONSUL_HTTP_ADDR=127.0.0.1:8500"}},
		{"the agent is a server", strings.Contains(agent, "server = true"), false},
		{"the agent has the configuration", strings.HasSuffix(agent, "-hcl log_level = 1"), true},
	} {
		if !reflect.DeepEqual(c.got, c.want) {
			t.Errorf("WithLocalAgents(): %s = %v, want %v", c.what, c.got, c.want)
		}
	}
}
