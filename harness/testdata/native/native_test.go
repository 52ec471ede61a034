package native

import (
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"os/user"
	"strings"
	"testing"
	"time"

	"tribune/harness"
	"tribune/linearizability"
	"tribune/sim"
	"tribune/sim/nemesis"
)

const warning = "package tribune/harness/testdata/native calls C code (cgo)"

// Only a process with this variable calls C code during its initialization.
var _ = os.Getenv("EARLY") != "" && one() == 1

func TestMain(m *testing.M) { systems().Main(m) }

func systems() harness.Systems {
	system := func(onRequest func(), problem string, env ...string) harness.System {
		main := func() {
			log.Fatal(http.ListenAndServe(":80", http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				onRequest()
				io.WriteString(w, "value")
			})))
		}
		return harness.System{
			Nodes:    []string{"a", "b"},
			Main:     func(string) sim.Main { return sim.Main{Func: main, Env: env} },
			Workload: harness.HTTP{Port: 80},
			Check:    func([]linearizability.Op) string { return problem },
			Faults:   nemesis.Mix{Kinds: []string{}},
			Duration: time.Second,
			Strict:   true,
		}
	}
	return harness.Systems{
		"pure":    system(func() { user.Lookup("nobody") }, ""),
		"early":   system(func() {}, "", "EARLY=1"),
		"passing": system(func() { one() }, ""),
		"failing": system(func() { one() }, "wrong"),
	}
}

func TestSearchWarnsOnce(t *testing.T) {
	for system, want := range map[string]int{"pure": 0, "early": 1, "passing": 1, "failing": 1} {
		var logged strings.Builder
		logf := func(format string, args ...any) { fmt.Fprintf(&logged, format+"\n", args...) }
		f, err := systems().Find(t.Context(), system, harness.Search{Last: 2, Shrink: -1, Logf: logf})
		if err != nil || (f != nil) != (system == "failing") {
			t.Fatalf("Find(%s) = %v, %v; want a finding only for the system failing", system, f, err)
		}
		if text := logged.String(); strings.Count(text, "(cgo)") != want || strings.Count(text, warning) != want {
			t.Errorf("Find(%s) logged\n%swant %q %d times, and no other warning about cgo", system, text, warning, want)
		}
		if f != nil && !strings.Contains(f.String(), warning) {
			t.Errorf("Find(%s) = %v, want %q in it", system, f, warning)
		}
	}
}
