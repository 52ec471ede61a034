//go:build interop

package main

import (
	"strings"
	"testing"
	"time"

	"tribune/harness"
	"tribune/sim"
)

// setups returns short runs of the service with different settings.
func setups() harness.Systems {
	short := func(env ...string) harness.System {
		s := application(sim.Main{Func: main, Env: env})
		s.Duration = 10 * time.Second
		s.Settle = 5 * time.Second
		return s
	}
	return harness.Systems{
		"default":      harness.WithTribune(short()),
		"local-agent":  harness.WithTribune(short("CONSUL_HTTP_ADDR=localhost:8500")),
		"long-ttl":     harness.WithTribune(short(), `{"session_ttl_min": "1h"}`),
		"wrong-config": harness.WithTribune(short(), "colour = 1"),
	}
}

func TestSetups(t *testing.T) {
	for system, want := range map[string]string{
		"default":      "",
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
