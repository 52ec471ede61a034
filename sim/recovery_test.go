package sim_test

import (
	"fmt"
	"io"
	"log"
	"net/http"
	"regexp"
	"runtime"
	"runtime/debug"
	"strings"
	"testing"
	"text/template"
	"time"

	"tribune/sim"
	"tribune/sim/launch"
	"tribune/sim/trace"
)

func writeToNilMap(http.ResponseWriter, *http.Request) {
	var m map[string]int
	//lint:ignore SA5000 the test needs a panic of the runtime
	m["x"]++
}

// recovering returns a handler that recovers its panic and then calls report, as the middleware of a framework does.
func recovering(report func()) http.HandlerFunc {
	return func(http.ResponseWriter, *http.Request) {
		defer func() {
			_ = recover()
			report()
		}()
		panic("bug")
	}
}

func panickyMain() {
	http.HandleFunc("/server", writeToNilMap)
	http.Handle("/stack", recovering(debug.PrintStack))
	http.Handle("/all", recovering(func() {
		b := make([]byte, 1<<20)
		fmt.Printf("%s", b[:runtime.Stack(b, true)])
	}))
	http.Handle("/callers", recovering(func() {
		for i, ok := 0, true; ok; i++ {
			_, _, _, ok = runtime.Caller(i)
		}
	}))
	http.Handle("/line", recovering(func() { log.New(log.Writer(), "", log.Lshortfile).Print("ignored") }))
	http.HandleFunc("/abort", func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) })
	http.HandleFunc("/parser", func(http.ResponseWriter, *http.Request) { _, _ = template.New("").Parse("{{") })
	http.HandleFunc("/dump", func(http.ResponseWriter, *http.Request) { debug.PrintStack() })
	go func() { log.Print(http.ListenAndServe(":80", nil)) }()
	log.Print((&http.Server{Addr: ":81", ErrorLog: log.New(io.Discard, "", 0)}).ListenAndServe())
}

// recoveredPanics tests which recovered panics are recorded.
func recoveredPanics(s *fixture) {
	s.node("server").Exec(sim.Main{Func: panickyMain})
	client := s.node("client")
	time.Sleep(time.Second)
	const nilMap = `^assignment to entry in nil map, in tribune/sim_test.writeToNilMap \(recovery_test.go:\d+\)$`
	for _, c := range []struct{ url, want string }{
		{":80/server", nilMap}, {":81/server", nilMap},
		{"/stack", "^bug, in [^;]*$"}, {"/all", "^bug, in [^;]*$"}, {"/callers", "^bug, in [^;]*$"},
		{"/line", "^$"}, {"/abort", "^$"}, {"/parser", "^$"}, {"/dump", "^$"},
	} {
		before := len(s.Recoveries())
		s.run(client, func() {
			if r, err := http.Get("http://server" + c.url); err == nil {
				check("close", r.Body.Close())
			}
		})
		var texts []string
		for _, r := range s.Recoveries()[before:] {
			texts = append(texts, r.Text)
		}
		if got := strings.Join(texts, ";"); !regexp.MustCompile(c.want).MatchString(got) {
			s.errorf("GET %s: recoveries = %q, want a match of %s", c.url, got, c.want)
		}
	}
	if found := regexp.MustCompile(`.*([({]0x|node client).*`).FindString(s.lines(trace.Log)); found != "" {
		s.errorf("a logged stack has the line %q, want no addresses and no goroutines of other processes", found)
	}
}

func TestLoggedStacksAreDeterministic(t *testing.T) {
	want := runCase(t, "recovered panics", 1, launch.Perturb{})
	for _, p := range []launch.Perturb{{}, {Ballast: 8 << 20, ExtraGC: 1}, {Ticker: time.Millisecond}} {
		if got := runCase(t, "recovered panics", 1, p); got != want {
			t.Errorf("with %+v: fingerprint = %s, want %s", p, got, want)
		}
	}
}
