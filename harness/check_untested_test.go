package harness_test

import (
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"tribune/harness"
	"tribune/internal/testenv"
	"tribune/linearizability"
	"tribune/sim"
	"tribune/sim/nemesis"
)

// serveWithDefect is a store in files, whose first argument names its defect.
func serveWithDefect() {
	defect := os.Args[1]
	_, err := os.Stat("started")
	restarted := err == nil
	_ = os.WriteFile("started", nil, 0o600) // fails only while a test fills the disk
	address, readOnly := ":8080", defect == "refuses" || defect == "refuses-after-restart" && restarted
	switch {
	case defect == "other-port":
		address = ":9090"
	case defect == "stale-lock" && restarted:
		time.Sleep(time.Hour)
	case defect == "catches-up" && restarted:
		time.Sleep(30 * time.Second)
	case defect == "leases" && restarted:
		time.AfterFunc(30*time.Second, func() { log.Print("leading") })
	case defect == "leases":
		log.Print("leading")
	}
	var mu sync.Mutex
	log.Fatal(http.ListenAndServe(address, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		value, err := io.ReadAll(r.Body)
		mu.Lock()
		defer mu.Unlock()
		switch name := r.URL.Path[1:]; {
		case defect == "hangs-after-restart" && restarted:
			select {}
		case err != nil, defect == "standby", r.Method == http.MethodPut && readOnly:
			w.WriteHeader(http.StatusServiceUnavailable)
		case r.Method == http.MethodGet:
			value, _ = os.ReadFile(name) // a missing key has no value
			_, _ = w.Write(value)        // the client notices an error
		case r.Method != http.MethodPut: // a message of the peer
		case os.WriteFile("new", value, 0o600) != nil || os.Rename("new", name) != nil:
			readOnly = true
			w.WriteHeader(http.StatusInternalServerError)
		default:
			go tellPeer(defect, value)
		}
	})))
}

// tellPeer sends node a the message, if any, with which a defect follows a write.
func tellPeer(defect string, value []byte) {
	messages := map[string]string{"pings": "ping", "copies": string(value), "encodes": base64.StdEncoding.EncodeToString(value)}
	if message, sends := messages[defect]; sends {
		if r, err := http.Post("http://a:8080/", "", strings.NewReader(message)); err == nil {
			r.Body.Close()
		}
	}
}

// gapSystems returns systems of two Independent nodes, of which b or the test has a defect.
func gapSystems() harness.Systems {
	pair := func(defect string, changes ...func(*harness.System)) harness.System {
		s := harness.System{
			Nodes: []string{"a", "b"},
			Main: func(node string) sim.Main {
				return sim.Main{Func: serveWithDefect, Args: []string{map[string]string{"b": defect}[node]}}
			},
			Workload: harness.HTTP{Port: 8080}, Consistency: harness.Independent,
			Duration: 2 * time.Second, Settle: 4 * time.Second,
			Faults: nemesis.Mix{Kinds: []string{}},
		}
		for _, change := range changes {
			change(&s)
		}
		return s
	}
	// With a Generate of the test's own, a client stays with its node until an operation fails.
	generating := func(kinds ...linearizability.Kind) func(*harness.System) {
		return func(s *harness.System) {
			s.Generate = func(c *harness.Client) linearizability.Op {
				o := linearizability.Op{Kind: kinds[c.Operations%len(kinds)], Key: "x-" + c.At}
				if o.Kind == linearizability.Put {
					o.Value = fmt.Sprint(c.Name, "-", c.Operations)
				}
				return o
			}
		}
	}
	sticky := generating(linearizability.Get, linearizability.Put)
	exclusive := func(s *harness.System) {
		s.RoleLines = map[string]string{"leader": "leading"}
		s.Exclusive = map[string]time.Duration{"leader": time.Second}
	}
	all := harness.Systems{
		"gap-leases":            pair("leases", exclusive),
		"gap-no-leader":         pair("", exclusive),
		"gap-only-reads":        pair("", generating(linearizability.Get)),
		"gap-only-writes":       pair("", generating(linearizability.Put)),
		"gap-sticky-stale-lock": pair("stale-lock", sticky, func(s *harness.System) { s.Clients = 8 }),
		"gap-sticky-other-port": pair("other-port", sticky, func(s *harness.System) { s.Clients = 2 }),
		"gap-standby":           pair("standby", func(s *harness.System) { s.Consistency = harness.Linearizable }),
		"gap-alone":             pair("refuses-after-restart", func(s *harness.System) { s.Serving = []string{"b"} }),
		"gap-goal": pair("", func(s *harness.System) {
			s.Goals = []harness.Goal{{Name: "sent", Line: "snapshot"}}
			s.Nodes, s.Clients, s.Settle = []string{"a"}, 1, time.Second
		}),
		"gap-idle-disk": pair("", func(s *harness.System) {
			s.Serving = []string{"a"}
			s.Faults = nemesis.Mix{Kinds: []string{"disk-full"}, Targets: []string{"b"}, Triggers: []nemesis.Trigger{}}
		}),
		"gap-late": pair("", func(s *harness.System) {
			s.Order = map[string]harness.Wait{"a": {Delay: 3 * time.Second}}
			s.Faults = nemesis.Mix{Kinds: []string{"clock-jump"}, Percent: 100, Triggers: []nemesis.Trigger{}}
		}),
		"gap-routes": pair("copies", sticky, func(s *harness.System) {
			s.Workload, s.Do, s.Clients = nil, harness.HTTP{Port: 8080}.Do, 8
			s.Check = func([]linearizability.Op) string { return "" }
		}),
	}
	for _, defect := range []string{"none", "other-port", "refuses", "stale-lock", "catches-up", "hangs-after-restart",
		"refuses-after-restart", "pings", "copies", "encodes"} {
		all["gap-"+defect] = pair(defect)
	}
	return all
}

func TestLongWhatDoesNotComeBackFailsAfterTheOvertime(t *testing.T) {
	testenv.Long(t)
	const (
		deaf      = harness.KindNoRecovery + ": b served nothing"
		allowDown = `Allow: harness.Allow{Down: []string{"b"}}`
	)
	strict := func(s *harness.System) { s.Strict = true }
	allowed := func(s *harness.System) { s.Allow.Down = []string{"b"} }
	for _, c := range []struct {
		system, fault   string
		change          func(*harness.System) // of the test's own copy; may be nil
		problem, accept string
		waits           bool
	}{
		{"gap-none", "kill", nil, "", "", false},
		{"gap-catches-up", "kill", nil, "", "", true},
		{"gap-leases", "kill", nil, "", "", true},
		{"gap-stale-lock", "kill", nil, deaf, allowDown, true},
		{"gap-hangs-after-restart", "kill", nil, deaf, allowDown, true},
		{"gap-refuses-after-restart", "kill", nil, deaf, allowDown, true},
		{"gap-sticky-stale-lock", "kill", nil, harness.KindNoRecovery + ": b has no listening socket", allowDown, true},
		{"gap-alone", "kill", nil, "no put succeeded", `Allow: harness.Allow{Failing: []string{"put"}}`, true},
		{"gap-alone", "disk-full", nil, "", "", false}, // read-only by design
		{"gap-standby", "kill", nil, "", "", false},
		{"gap-stale-lock", "kill", allowed, "", "", false},
		{"gap-catches-up", "kill", strict, harness.KindNoRecovery, allowDown, false},
	} {
		all := systems()
		if s := all[c.system]; c.change != nil {
			c.change(&s)
			all[c.system] = s
		}
		fault := nemesis.Fault{Kind: c.fault, Target: "b"}
		fault.At.Duration, fault.For.Duration = 8*time.Second, time.Second
		r, err := all.Run(t.Context(), harness.Case{
			System: c.system, Seed: 1, Duration: nemesis.Duration{Duration: 10 * time.Second}, Faults: []nemesis.Fault{fault},
		})
		if err != nil {
			t.Fatal(err)
		}
		if !strings.HasPrefix(r.Problem, c.problem) || c.problem == "" && r.Problem != "" || !strings.Contains(r.Describe(), c.accept) {
			t.Errorf("Run(%s, %s) = %q, want the problem %q (empty: none) and the line %q", c.system, c.fault, r.Describe(), c.problem, c.accept)
		}
		if waited := r.Virtual-r.Healed > 15*time.Second; waited != c.waits {
			t.Errorf("Run(%s, %s) ended %v after the faults; want overtime: %t", c.system, c.fault, r.Virtual-r.Healed, c.waits)
		}
	}
}

func TestIndependentNodesMustNotPassValuesOn(t *testing.T) {
	const passOn = "the nodes pass values on"
	checkRun(t, harness.Case{System: "gap-none"}, "", "")
	checkRun(t, harness.Case{System: "gap-pings"}, "", "the nodes talk to each other")
	checkRun(t, harness.Case{System: "gap-copies"}, passOn, "use Linearizable")
	checkRun(t, harness.Case{System: "gap-encodes"}, passOn, "use Linearizable")
	checkRun(t, harness.Case{System: "gap-routes"}, passOn, "set Agree")
}

// checkSearch checks that a search returns ErrUntested with a text, or passes if the text is "".
func checkSearch(t *testing.T, all harness.Systems, system string, cases uint64, want string) {
	t.Helper()
	f, err := all.Find(t.Context(), system, harness.Search{Last: cases, Shrink: -1})
	isUntested := errors.Is(err, harness.ErrUntested) && strings.Contains(err.Error(), want)
	if f != nil || want == "" && err != nil || want != "" && !isUntested {
		t.Errorf("Find(%s, %d cases) = %v, %v; want ErrUntested with %q (empty: a pass)", system, cases, f, err, want)
	}
}

func TestSearchFailsForAGapOfAllRuns(t *testing.T) {
	const system, accept = "gap-other-port", `add to the System: Allow: harness.Allow{Down: []string{"b"}}`
	checkSearch(t, systems(), system, 9, "")
	checkSearch(t, systems(), system, 10, accept)
	if _, err := systems().Survey(t.Context(), system, harness.Search{Last: 10}); !errors.Is(err, harness.ErrUntested) {
		t.Errorf("Survey(%s) = %v, want ErrUntested", system, err)
	}
}

func TestLongEachGapOfASearchCanBeAccepted(t *testing.T) {
	testenv.Long(t)
	type acceptance struct {
		line  string // as the error has it
		apply func(*harness.System)
	}
	kind := func(kind string) acceptance {
		return acceptance{fmt.Sprintf("Accept: []harness.Accepted{{Kind: %q", kind), func(s *harness.System) {
			s.Accept = []harness.Accepted{{Kind: kind, Reason: "intended"}}
		}}
	}
	down := acceptance{`Allow: harness.Allow{Down: []string{"b"}}`, func(s *harness.System) { s.Allow.Down = []string{"b"} }}
	for system, a := range map[string]acceptance{
		"gap-other-port":          down,
		"gap-sticky-other-port":   down,
		"gap-refuses":             down,
		"gap-only-reads":          kind(harness.KindNoValue),
		"gap-only-writes":         kind(harness.KindNoValue),
		"gap-late":                kind("no operation succeeded before the faults ended"),
		"gap-no-leader":           kind("no node ever had the role leader, so System.Exclusive checks nothing"),
		"lost-writes-only-writes": kind("no read has to show a written value, so harness.LostWrites can find no lost write"),
		"gap-idle-disk":           {"Allow: harness.Allow{MissedFaults: true}", func(s *harness.System) { s.Allow.MissedFaults = true }},
	} {
		checkSearch(t, systems(), system, 10, a.line)
		s := systems()[system]
		a.apply(&s)
		checkSearch(t, harness.Systems{system: s}, system, 10, "")
	}
	checkSearch(t, systems(), "worker-misnamed-remote", 10, "never sent anything to an agent")
	checkSearch(t, systems(), "gap-standby", 10, "")
}

func TestLongOnlyALongSearchMustReachItsGoals(t *testing.T) {
	testenv.Long(t)
	const system = "gap-goal"
	checkSearch(t, systems(), system, 10, "")
	checkSearch(t, systems(), system, 100, "{Kind: harness.KindUnreachedGoal, Text: `\"sent\"`, ")
	s := systems()[system]
	s.Accept = []harness.Accepted{{Kind: harness.KindUnreachedGoal, Text: `"sent"`, Reason: "it is rare"}}
	survey, err := harness.Systems{system: s}.Survey(t.Context(), system, harness.Search{Last: 100})
	if err != nil || survey.Accepted[s.Accept[0]] != 100 {
		t.Errorf("Survey() with the goal accepted = %v, %v; want no error, and 100 accepted cases", survey, err)
	}
}
