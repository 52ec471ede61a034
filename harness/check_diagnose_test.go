package harness

import (
	"strings"
	"testing"
	"time"

	"tribune/harness/internal/checker"
	"tribune/linearizability"
)

func TestNothingWorksNamesTheEdit(t *testing.T) {
	withCluster := System{cluster: cluster{servers: []string{"tribune1"}}}
	running := health{Running: true, At: time.Minute}
	listening := health{Running: true, At: time.Minute, Listeners: []string{"[::]:3456"}}
	for _, c := range []struct {
		system System
		first  linearizability.Outcome // of an operation before the faults ended
		health health
		suffix string
	}{
		{System{}, linearizability.OK, listening, "refused" + checker.SettleHint},
		{System{}, linearizability.Failed, listening, "a listens on [::]:3456: check the port and the requests of the Workload or of Do"},
		{System{}, linearizability.Failed, health{}, "a does not keep running: check the Args, Env and Files of its sim.Main"},
		{System{}, linearizability.Failed, running, "a runs, but listens on no TCP port: check the Args, Env and Files of its sim.Main"},
		{withCluster, linearizability.Failed, running, "remove Workload, Generate, Do and Anomalies from the System"},
	} {
		c.health.Node = "a"
		r := Result{Healed: time.Second, observed: observations{Health: []health{c.health}}, History: []linearizability.Op{
			{ServedBy: "a", Outcome: c.first},
			{ServedBy: "a", Outcome: linearizability.Failed, Call: time.Second, Error: "refused"},
		}}
		if got := r.diagnose(c.system).Text; !strings.HasSuffix(got, c.suffix) {
			t.Errorf("diagnose() = %q, want it to end with %q", got, c.suffix)
		}
	}
}
