package gotest

import (
	"os"
	"runtime"
	"slices"
	"testing"
	"time"
)

// collector is a reporter that keeps the verdicts.
type collector struct{ all []*verdict }

func (c *collector) beginPackage(*pkg)                     {}
func (c *collector) firstFailure(*pkg, *outcome)           {}
func (c *collector) test(*verdict)                         {}
func (c *collector) endPackage(*pkg, tally, time.Duration) {}
func (c *collector) summary(all []*verdict, _ string)      { c.all = all }

// TestReleasedSuites runs the tests of the modules in examples/suites, and logs how many of each pass.
// make examples runs it.
func TestReleasedSuites(t *testing.T) {
	if os.Getenv("TRIBUNE_SUITES") == "" {
		t.Skip("downloads modules, and runs for minutes; set TRIBUNE_SUITES=1")
	}
	t.Chdir("../../../../examples/suites")
	const serf, ginkgo = "github.com/hashicorp/serf/", "github.com/onsi/ginkgo/v2/"
	for _, c := range []struct {
		name         string
		packages     []string
		notSimulated int      // at most
		failing      []string // under most seeds
	}{
		{"raft", []string{"github.com/hashicorp/raft"}, 0, nil},
		{"memberlist", []string{"github.com/hashicorp/memberlist"}, 0, nil},
		// The two that fail need syslog and multicast. Their messages lack the errors by which simctl would know that.
		{"serf", []string{serf + "serf", serf + "coordinate", serf + "cmd/serf/command/agent"}, 3,
			[]string{"TestSyslogFilter", "TestCommandRun_mDNS"}},
		{"dns", []string{"github.com/miekg/dns"}, 0, nil},
		{"miniredis", []string{"github.com/alicebob/miniredis/v2"}, 2, nil},
		{"websocket", []string{"github.com/gorilla/websocket"}, 0, []string{"TestPreparedMessage"}},
		{"coder-websocket", []string{"github.com/coder/websocket"}, 8, nil},
		{"ginkgo", []string{ginkgo + "formatter", ginkgo + "types"}, 0, nil},
		{"retryablehttp", []string{"github.com/hashicorp/go-retryablehttp"}, 0, nil},
		{"lumberjack", []string{"gopkg.in/natefinch/lumberjack.v2"}, 0, nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			o := options(5, c.packages...)
			o.Workers, o.Date = runtime.GOMAXPROCS(0), time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)
			o.Strict = false // only the results of the tests themselves count
			var results collector
			if err := load(t, o).reportTo(t.Context(), &results); len(results.all) == 0 {
				t.Fatalf("no test has run: %v", err)
			}
			var count tally
			most := 0
			for _, v := range results.all {
				count[v.shown.status]++
				for _, found := range v.sightings {
					t.Logf("after %s: %v", v.test.name, found.Finding)
				}
				if v.shown.status >= notSimulated {
					t.Logf("%s fails under seeds %v: %s", v.test.name, v.failures, v.shown.message)
				}
				if 2*len(v.failures) < len(o.Seeds) {
					continue
				}
				if most++; !slices.Contains(c.failing, v.test.name) {
					t.Errorf("%s fails under seeds %v, want it to pass under most", v.test.name, v.failures)
				}
			}
			if count[notSimulated] > c.notSimulated {
				t.Errorf("%d tests are not simulated, want at most %d", count[notSimulated], c.notSimulated)
			}
			t.Logf("%d tests: %d pass under all seeds, %d under most, %d are not simulated, %d fail, %d are skipped",
				len(results.all), count[passed], count[failed]-most, count[notSimulated], most, count[skipped])
		})
	}
}
