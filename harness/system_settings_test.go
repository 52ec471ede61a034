package harness_test

import (
	"crypto/rand"
	"fmt"
	mathrand "math/rand/v2"
	"os"
	"runtime"
	"strings"
	"testing"
	"time"

	"tribune/harness"
	"tribune/linearizability"
	"tribune/sim"
)

// Values that a process generates once.
var (
	cryptoToken = rand.Text()
	mathToken   = fmt.Sprint(mathrand.Int64())
	processors  = fmt.Sprint(runtime.GOMAXPROCS(0))
)

// variant returns a system whose program has a setting of each kind, after a change.
func variant(change func(*sim.Main)) harness.System {
	return harness.System{
		Nodes: []string{"a"}, Workload: harness.HTTP{Port: 8080}, Duration: time.Second, Settle: time.Second,
		Main: func(string) sim.Main {
			m := sim.Main{
				Func:  func() { serveValues(":8080") },
				Args:  []string{"-token", mathToken, "-sync=false", "serve"},
				Env:   []string{"MODE=plain", "TOKEN=" + cryptoToken},
				Files: map[string]string{"config": "cache=true"},
			}
			change(&m)
			return m
		},
	}
}

func unchanged(*sim.Main) {}

// variantSystems returns the systems with which the tests compare their own.
func variantSystems() harness.Systems {
	with := func(entry string) harness.System {
		return variant(func(m *sim.Main) { m.Env = append(m.Env, entry) })
	}
	starts := 0
	return harness.Systems{
		"variant":            variant(unchanged),
		"variant-forwarded":  with("LEVEL=" + os.Getenv("VARIANT_LEVEL")),
		"variant-processors": with("WORKERS=" + processors),
		"variant-time":       with(fmt.Sprint("STARTED=", startTime.Unix())),
		"variant-coin":       with(fmt.Sprint("COIN=", mathrand.IntN(2))),
		"variant-environ":    variant(func(m *sim.Main) { m.Env = append(os.Environ(), m.Env...) }),
		"variant-file-name":  variant(func(m *sim.Main) { m.Files[cryptoToken] = "key" }),
		"variant-starts": variant(func(m *sim.Main) {
			m.Args = append(m.Args, []string{"bootstrap", "join", "join"}[starts])
			starts++
		}),
	}
}

func TestOtherSystemThanTheRunsIsRefused(t *testing.T) {
	const secret = "open-sesame"
	changed := func(change func(*harness.System)) harness.System {
		s := variant(unchanged)
		change(&s)
		return s
	}
	for want, s := range map[string]harness.System{
		"flag -sync of a":             variant(func(m *sim.Main) { m.Args[2] = "-sync=" + secret }),
		"flag -v of a":                variant(func(m *sim.Main) { m.Args = append(m.Args, "-v") }),
		"argument 1 of a":             variant(func(m *sim.Main) { m.Args = m.Args[:3] }),
		"variable MODE of a":          variant(func(m *sim.Main) { m.Env[0] = "MODE=" + secret }),
		"file config of a":            variant(func(m *sim.Main) { m.Files["config"] = secret }),
		"the names of the Files of a": variant(func(m *sim.Main) { m.Files["more"] = "" }),
		"Settle":                      changed(func(s *harness.System) { s.Settle = time.Minute }),
		"Disk.Ordered":                changed(func(s *harness.System) { s.Disk.Ordered = true }),
		"Workload.Port":               changed(func(s *harness.System) { s.Workload = harness.HTTP{Port: 80} }),
		"Invariants":                  changed(func(s *harness.System) { s.Invariants = func(*sim.World) {} }),
	} {
		_, err := harness.Systems{"variant": s}.Run(t.Context(), harness.Case{System: "variant"})
		if err == nil || !strings.Contains(err.Error(), "differs in "+want+". ") || strings.Contains(err.Error(), secret) {
			t.Errorf("Run() = %v, want an error that names only %s, and not its value", err, want)
		}
	}
}

func TestEachMethodRefusesAnotherSystem(t *testing.T) {
	all := harness.Systems{"variant": variant(func(m *sim.Main) { m.Args = nil }), "unknown": variant(unchanged)}
	for name := range all {
		_, find := all.Find(t.Context(), name, harness.Search{Last: 1})
		_, survey := all.Survey(t.Context(), name, harness.Search{Last: 1})
		_, replay := all.Replay(t.Context(), harness.Case{System: name}, harness.ReplayOptions{})
		for method, err := range map[string]error{"Find": find, "Survey": survey, "Replay": replay} {
			if err == nil || !strings.Contains(err.Error(), "TestMain") {
				t.Errorf("%s(%s) = %v, want an error that names TestMain", method, name, err)
			}
		}
	}
}

func TestForwardedVariableIsRefused(t *testing.T) {
	t.Setenv("VARIANT_LEVEL", "high")
	_, err := systems().Run(t.Context(), harness.Case{System: "variant-forwarded"})
	if want := "variable LEVEL of a"; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("Run() = %v, want an error that names %s", err, want)
	}
}

func TestSameSystemAsTheRunsIsAccepted(t *testing.T) {
	t.Setenv("VARIANT_LEVEL", "")
	check := func(name string, s harness.System) {
		t.Helper()
		if r, err := (harness.Systems{name: s}).Run(t.Context(), harness.Case{System: name}); err != nil || r.Problem != "" {
			t.Errorf("Run(%s): problem = %q, %v; want none", name, r.Problem, err)
		}
	}
	for name, s := range variantSystems() {
		check(name, s)
	}
	dir := t.TempDir()
	check("variant", variant(func(m *sim.Main) {
		m.Dir = dir
		m.Args[2] = "-sync=" + dir
		m.Files = map[string]string{dir + "/config": "cache=true"}
	}))
	check("variant", variant(func(m *sim.Main) { m.Args[1] = "-Xq7_token" }))
	s := variant(unchanged)
	s.Duration, s.Strict = 2*time.Second, true
	s.Check = func([]linearizability.Op) string { return "" }
	check("variant", s)
}
