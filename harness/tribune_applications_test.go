package harness_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"tribune/harness"
	"tribune/linearizability"
	"tribune/sim"
	"tribune/sim/exercise"
	"tribune/sim/nemesis"
)

// standInAgent serves every request, and has a leader at once. The real agent would take minutes to compile; examples/leader
// runs that one.
func standInAgent() {
	log.Fatal(http.ListenAndServe(":8500", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/v1/agent/service/register" {
			log.Print(`Check is now critical: check=service:orders output="404 Not Found"`)
		}
		_, _ = io.WriteString(w, "[]") // the client notices an error
	})))
}

// withStandIns is WithTribune or WithLocalAgents, with standInAgent for each agent.
func withStandIns(s harness.System, local bool) harness.System {
	standIn := func(string) sim.Main { return sim.Main{Func: standInAgent} }
	nodes, application := s.Nodes, s.Main
	if local {
		s = harness.WithLocalAgents(s)
		s.Sidecars[0].Main = standIn
	} else {
		s = harness.WithTribune(s)
	}
	s.Main = func(node string) sim.Main {
		if slices.Contains(nodes, node) {
			return application(node)
		}
		return standIn(node)
	}
	return s
}

// repeatRequest returns a program that sends a request again and again. An empty host means CONSUL_HTTP_ADDR.
func repeatRequest(host, path string, pause time.Duration) func() {
	return func() {
		url := "http://" + host + path
		if host == "" {
			url = "http://" + os.Getenv("CONSUL_HTTP_ADDR") + path
		}
		log.Print("working")
		for ; ; time.Sleep(pause) {
			_, _ = fetch(context.Background(), url) // the harness sees the attempt
		}
	}
}

// leadFor returns a program that claims to lead at once, and resigns after a time.
func leadFor(d time.Duration) func() {
	return func() {
		log.Print("elected")
		time.Sleep(d)
		log.Print("resigned")
		serveValues(":8080")
	}
}

// stopSlowly serves requests until SIGTERM, and exits some seconds later.
func stopSlowly() {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	server := &http.Server{Addr: ":8500", Handler: http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})}
	context.AfterFunc(ctx, func() { _ = server.Close() })
	log.Print(server.ListenAndServe())
	time.Sleep(3 * time.Second)
}

// lackSettings reaches the node db, and then fails for the lack of a file.
func lackSettings() {
	if _, err := fetch(context.Background(), "http://db:8500/"); err != nil {
		log.Fatal(err)
	}
	log.Fatal("no settings.yaml")
}

// applicationSystems returns systems with the traits of applications on Consul.
func applicationSystems() harness.Systems {
	of := func(main func(), nodes ...string) harness.System {
		return harness.System{Nodes: nodes, Main: func(string) sim.Main { return sim.Main{Func: main} },
			Clients: 1, Duration: 3 * time.Second, Settle: 2 * time.Second}
	}
	all := harness.Systems{}
	const often = 5 * time.Millisecond
	for name, main := range map[string]func(){
		"works":       repeatRequest("", "/v1/kv/x", time.Second),
		"named":       repeatRequest("consul:8500", "/v1/kv/x", time.Second),
		"misnamed":    repeatRequest("discovery:8500", "/v1/kv/x", time.Second),
		"hard-coded":  repeatRequest("localhost:8500", "/v1/kv/x", time.Second),
		"unhealthy":   repeatRequest("", "/v1/agent/service/register", time.Second),
		"spins":       repeatRequest("", "/v1/session/renew/1", often),
		"spins-alone": repeatRequest("client1:8500", "/v1/kv/x", often),
		"crashes":     func() { log.Fatal("no licence") },
		"needs-service": func() {
			_, _ = fetch(context.Background(), "http://consul:8500/v1/health/service/web")
			panic("no instance")
		},
	} {
		s := of(main, "a")
		s.AgentNames = []string{"consul"}
		all["worker-"+name+"-local"] = withStandIns(s, true)
		all["worker-"+name+"-remote"] = withStandIns(s, false)
	}

	service := func(main func(), nodes ...string) harness.System {
		s := of(main, nodes...)
		s.Workload = harness.HTTP{Port: 8080}
		s.Consistency = harness.Independent
		return s
	}
	all["wrong-port"] = service(func() { serveValues(":3456") }, "a")
	all["quits"] = service(func() { fmt.Println("no settings.yaml\nusage: quits") }, "a")
	all["quits-with-error"] = service(func() {
		fmt.Println("no settings.yaml\nusage: quits")
		os.Exit(2)
	}, "a")
	unconfigured := service(nil, "a", "db")
	unconfigured.Serving = []string{"a"}
	unconfigured.Main = func(node string) sim.Main {
		return sim.Main{Func: map[string]func(){"a": lackSettings, "db": stopSlowly}[node]}
	}
	all["unconfigured"] = unconfigured
	withSidecar := service(stopSlowly, "db")
	withSidecar.Sidecars = []harness.Sidecar{{Name: "web", Main: func(string) sim.Main { return sim.Main{Func: lackSettings} }}}
	all["unconfigured-sidecar"] = withSidecar

	for name, c := range map[string]struct {
		term time.Duration
		line string
	}{"resigns": {500 * time.Millisecond, "elected"}, "stays": {2 * time.Second, "elected"}, "never-leads": {0, "chosen"}} {
		s := service(leadFor(c.term), "a", "b")
		s.RoleLines = map[string]string{"leader": c.line, "": "resigned"}
		s.Exclusive = map[string]time.Duration{"leader": time.Second}
		all[name] = s
	}
	strict := all["resigns"]
	strict.Strict = true
	all["resigns-strict"] = strict
	lasting := service(func() {
		log.Print("elected")
		serveValues(":8080")
	}, "a")
	lasting.RoleLines = strict.RoleLines
	lasting.Exclusive = strict.Exclusive
	all["keeps-leading"] = lasting

	files := of(func() {
		if err := errors.Join(os.WriteFile("/tmp/x", []byte("rendered"), 0o600), os.WriteFile("/empty", nil, 0o600)); err != nil {
			log.Fatal(err)
		}
		time.Sleep(time.Hour)
	}, "a")
	files.Generate = func(c *harness.Client) linearizability.Op {
		return linearizability.Op{Kind: "read", Key: []string{"/tmp/x", "/empty", "/missing", "/tmp"}[c.Operations%4]}
	}
	files.Do = func(_ context.Context, c *harness.Client, o *linearizability.Op) error {
		o.Seen, o.Found = c.ReadFile(o.Key)
		return nil
	}
	files.Check = func([]linearizability.Op) string { return "" }
	all["files"] = files

	read := linearizability.Op{Kind: "GET", Key: "/x"}
	write := linearizability.Op{Kind: "PUT", Key: "/x", Value: "v"}
	for name, ops := range map[string][]linearizability.Op{
		"only-reads":  {read},
		"only-writes": {write},
		"both":        {read, write},
		"other-key":   {{Kind: "GET", Key: "/y"}, write},
		"no-value":    {read, {Kind: "POST", Key: "/x"}},
	} {
		s := of(func() { time.Sleep(time.Hour) }, "a")
		s.Generate = func(c *harness.Client) linearizability.Op { return ops[c.Operations%len(ops)] }
		s.Do = func(_ context.Context, _ *harness.Client, o *linearizability.Op) error {
			o.Done, o.Found, o.Seen = true, true, "v"
			return nil
		}
		s.Anomalies = harness.LostWrites
		all["lost-writes-"+name] = s
	}
	return all
}

// checkRun runs a case, and checks that its problem and its caveats contain the given texts. "" means that there are none.
func checkRun(t *testing.T, c harness.Case, problem, caveat string) {
	t.Helper()
	c.Seed = 1
	r, err := systems().Run(t.Context(), c)
	if err != nil {
		t.Fatal(err)
	}
	fits := func(got, want string) bool { return strings.Contains(got, want) && (want != "" || got == "") }
	if caveats := strings.Join(r.Caveats, "\n"); !fits(r.Problem, problem) || !fits(caveats, caveat) {
		t.Errorf("Run(%s) has the problem %q and the caveats %q; want %q and %q in them (empty: none)",
			c.System, r.Problem, caveats, problem, caveat)
	}
}

func TestUseOfTheClusterIsReported(t *testing.T) {
	const unused = "never sent anything to an agent"
	for _, c := range []struct{ worker, problem, caveat string }{
		{"works", "", ""},
		{"named", "", ""},
		{"misnamed", "", unused},
		{"unhealthy", "", "service:orders at "},
		{"spins", "", "a made over 100 requests, such as GET /v1/session/renew/1; its last line is: "},
		{"spins-alone", "", "a made over 100 connections to 10.0.1.1:8500"},
		{"crashes", "no licence", unused},
		{"needs-service", "no instance", "without services and keys: a sends requests such as GET /v1/health/service/web;"},
	} {
		for _, agents := range []string{"local", "remote"} {
			checkRun(t, harness.Case{System: "worker-" + c.worker + "-" + agents}, c.problem, c.caveat)
		}
	}
	checkRun(t, harness.Case{System: "worker-hard-coded-local"}, "", "")
	checkRun(t, harness.Case{System: "worker-hard-coded-remote"}, "", "use WithLocalAgents in place of WithTribune")
}

// A search that is canceled at the first warning ends without the result of its first case, so the warning came before that.
func TestBusyLoopIsReportedWhileTheCaseRuns(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var warning string
	logf := func(format string, args ...any) {
		if line := fmt.Sprintf(format, args...); strings.Contains(line, "warning: ") && warning == "" {
			warning = line
			cancel()
		}
	}
	day := harness.Bounds{Duration: [2]time.Duration{24 * time.Hour, 24 * time.Hour}, Exclude: harness.Hazards()}
	f, err := systems().Find(ctx, "worker-spins-local", harness.Search{Last: 1, Bounds: day, Logf: logf})
	if !strings.Contains(warning, "loop without a pause") || f != nil || err == nil {
		t.Errorf("Find() = %v, %v, with the warning %q; want it to be canceled by a warning of the loop", f, err, warning)
	}
}

func TestNothingWorksSaysWhatTheRunKnows(t *testing.T) {
	for system, want := range map[string]string{
		"wrong-port":       "a listens on [::]:3456",
		"on-loopback":      "let n listen on all addresses",
		"quits":            "a exited with status 0, after: no settings.yaml / usage: quits",
		"quits-with-error": "the last lines of a were: no settings.yaml / usage: quits",
	} {
		checkRun(t, harness.Case{System: system}, want, "")
	}
}

// The shutdown at the end of a run causes errors that say nothing about the program.
func TestNothingWorksIgnoresTheShutdown(t *testing.T) {
	for _, system := range []string{"unconfigured", "unconfigured-sidecar"} {
		checkRun(t, harness.Case{System: system}, "no settings.yaml", "")
	}
}

func TestVacantRoles(t *testing.T) {
	for system, want := range map[string]exercise.Severity{
		"resigns":        exercise.Failure,
		"resigns-strict": exercise.Failure,
		"keeps-leading":  "",
		"never-leads":    "", // a caveat
	} {
		r, err := systems().Run(t.Context(), harness.Case{System: system, Seed: 1})
		if err != nil {
			t.Fatal(err)
		}
		const text = harness.KindVacantRole + ": no node has had the role leader since "
		var got exercise.Severity
		for _, gap := range r.Exercised.Gaps {
			if strings.HasPrefix(gap.Text, text) {
				got = gap.Severity
			}
		}
		if fails := strings.HasPrefix(r.Problem, text); got != want || fails != (want == exercise.Failure) {
			t.Errorf("Run(%s) has the gaps %v and the problem %q; want a vacant role of severity %q (empty: none)",
				system, r.Exercised.Gaps, r.Problem, want)
		}
	}
}

func TestExclusiveRoles(t *testing.T) {
	checkRun(t, harness.Case{System: "resigns"}, harness.KindVacantRole, "") // the overlap is no problem
	checkRun(t, harness.Case{System: "stays"}, harness.KindNotExclusive+": a and b have had the role leader together for 1s", "")
	checkRun(t, harness.Case{System: "never-leads"}, "", "no node ever had the role leader")
	pause := nemesis.Fault{Kind: "pause", Target: "a"}
	pause.At.Duration = 200 * time.Millisecond
	pause.For.Duration = 2500 * time.Millisecond
	checkRun(t, harness.Case{System: "stays", Faults: []nemesis.Fault{pause}}, harness.KindVacantRole, "")
}

func TestLostWritesWarnsOfWritesThatNobodyReads(t *testing.T) {
	const unchecked = "harness.LostWrites can find no lost write"
	for clients, caveat := range map[string]string{
		"only-reads":  "",
		"both":        "",
		"only-writes": unchecked,
		"other-key":   unchecked,
		"no-value":    unchecked,
	} {
		checkRun(t, harness.Case{System: "lost-writes-" + clients}, "", caveat)
	}
}

func TestClientReadsFiles(t *testing.T) {
	r, err := systems().Run(t.Context(), harness.Case{System: "files", Seed: 1})
	if err != nil || r.Problem != "" {
		t.Fatalf("Run(files): problem = %q, %v; want none", r.Problem, err)
	}
	want := map[string]string{"/tmp/x": `"rendered" true`, "/empty": `"" true`, "/missing": `"" false`, "/tmp": `"" false`}
	for _, o := range r.History[:len(want)] {
		if got := fmt.Sprintf("%q %v", o.Seen, o.Found); got != want[o.Key] {
			t.Errorf("ReadFile(%s) = %s, want %s", o.Key, got, want[o.Key])
		}
	}
}
