//go:build interop

package main

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/consul/api"

	"tribune/harness"
	"tribune/sim"
)

// setups returns short runs of the service with different settings.
func setups() harness.Systems {
	short := func(env ...string) harness.System {
		s := application()
		s.Main = func(string) sim.Main { return sim.Main{Func: main, Env: env} }
		s.Duration = 10 * time.Second
		s.Settle = 5 * time.Second
		return s
	}
	named := short("CONSUL_HTTP_ADDR=consul:8500")
	named.AgentNames = []string{"consul"}
	unhealthy := short()
	unhealthy.Sidecars = []harness.Sidecar{{Name: "checks", Main: func(string) sim.Main { return sim.Main{Func: registerChecks} }}}
	return harness.Systems{
		"default":      harness.WithLocalAgents(short()),
		"named":        harness.WithLocalAgents(named),
		"named-remote": harness.WithTribune(named),
		"unhealthy":    harness.WithLocalAgents(unhealthy),
		"local-agent":  harness.WithTribune(short("CONSUL_HTTP_ADDR=localhost:8500")),
		"long-ttl":     harness.WithTribune(short(), `{"session_ttl_min": "1h"}`),
		"wrong-config": harness.WithTribune(short(), "colour = 1"),
	}
}

// registerChecks leaves two health checks critical, and two others that have been critical for a while.
func registerChecks() {
	must := func(err error) {
		if err != nil {
			panic(err)
		}
	}
	consul, err := api.NewClient(api.DefaultConfig())
	must(err)
	agent := consul.Agent()
	if host, _ := os.Hostname(); host == "a" {
		closed := &api.AgentServiceCheck{TCP: "localhost:1", Interval: "1s"}
		must(agent.ServiceRegister(&api.AgentServiceRegistration{Name: "closed", Check: closed}))
		must(agent.ServiceRegister(&api.AgentServiceRegistration{Name: "removed", Check: closed}))
		must(agent.ServiceRegister(&api.AgentServiceRegistration{Name: "silent", Check: &api.AgentServiceCheck{TTL: "1s"}}))
		must(agent.ServiceRegister(&api.AgentServiceRegistration{Name: "late", Check: &api.AgentServiceCheck{TTL: "2s"}}))
		time.Sleep(3 * time.Second)
		must(agent.ServiceDeregister("removed"))
		for agent.UpdateTTL("service:late", "", api.HealthPassing) == nil {
			time.Sleep(time.Second)
		}
	}
	time.Sleep(time.Hour)
}

// The harness learns of health checks from the agent's log, so this test fails if those lines change.
func TestCriticalChecksAreNamed(t *testing.T) {
	r, err := systems().Run(t.Context(), harness.Case{System: "unhealthy", Seed: 1})
	if err != nil || r.Problem != "" {
		t.Fatalf("Run(unhealthy): problem = %q, %v; want none", r.Problem, err)
	}
	for service, want := range map[string]bool{"closed": true, "silent": true, "removed": false, "late": false} {
		if got := strings.Contains(strings.Join(r.Caveats, " "), "service:"+service+" at a/agent"); got != want {
			t.Errorf("Run(unhealthy): the caveats %q name the service %s: %v, want %v", r.Caveats, service, got, want)
		}
	}
}

func TestSetups(t *testing.T) {
	for system, want := range map[string]string{
		"default":      "",
		"named":        "",
		"named-remote": "",
		"local-agent":  "warning: the application looks for an agent on its own machine",
		"long-ttl":     "not the leader",
		"wrong-config": "colour",
	} {
		r, err := systems().Run(t.Context(), harness.Case{System: system, Seed: 1})
		if got := r.Describe(); err != nil || !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("Run(%s) = %q, %v; want %q in the problem (empty: no problem)", system, got, err, want)
		}
		for _, e := range r.Ends {
			if system == "default" && !e.Stopped {
				t.Errorf("Run(%s): %s ended with %s, want it to start only once it can register", system, e.Node, e.Text)
			}
		}
	}
}
