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
	accepted := system(func() { one() }, "")
	accepted.Accept = []harness.Accepted{{Kind: warning + ", which is not simulated", Reason: "it only computes"}}
	return harness.Systems{
		"accepted": accepted,
		"pure":     system(func() { user.Lookup("nobody") }, ""),
		"early":    system(func() {}, "", "EARLY=1"),
		"calling":  system(func() { one() }, ""),
		"failing":  system(func() { one() }, "wrong"),
	}
}

func TestCFailsUnlessAccepted(t *testing.T) {
	const accept = `Accept: []harness.Accepted{{Kind: "` + warning + `, which is not simulated", Reason: "..."}}`
	for system, want := range map[string]string{"pure": "", "accepted": "", "early": accept, "calling": accept, "failing": warning} {
		var logged strings.Builder
		logf := func(format string, args ...any) { fmt.Fprintf(&logged, format+"\n", args...) }
		f, err := systems().Find(t.Context(), system, harness.Search{Last: 2, Shrink: -1, Logf: logf})
		if err != nil || (f != nil) != (want != "") || f != nil && !strings.Contains(f.String(), want) {
			t.Errorf("Find(%s) = %v, %v; want a finding with %q (empty: none)", system, f, err, want)
		}
		wantWarnings := 1
		if want == "" {
			wantWarnings = 0
		}
		if strings.Count(logged.String(), "warning: "+warning) != wantWarnings {
			t.Errorf("Find(%s) logged\n%swant %d warnings about cgo", system, &logged, wantWarnings)
		}
	}
}
