package explain_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"tribune/scenarios/plan/draw"
	"tribune/scenarios/plan/explain"
	"tribune/scenarios/plan/format"
)

func TestPlanNamesClientsAndChecks(t *testing.T) {
	s, err := format.Parse("x.yaml", []byte(`
topology: {servers: 3, agents: 2}
workload: {reads: default, stick: true, timeout: 1234ms, health_watchers: 7, contenders: 1, bank_clients: 1}
checks: {outage: 25s, behind: 3s, bounds: holds, stable_leader: holds, transactions: violated, locks: violated}
`))
	if err != nil {
		t.Fatal(err)
	}
	text := explain.Plan(draw.Plan(*s, 1))
	s.Workload.Reads = "stale"
	s.Workload.MaxStale.Duration = 4 * time.Second
	s.Workload.Sessions = "health"
	s.Checks.Behind.Duration = 0
	text += explain.Plan(draw.Plan(*s, 1))
	for _, want := range []string{
		"abandons an operation after 1.234s, and stays with one of them",
		"Health watchers (7) each watch a client agent's service (ID job)",
		"allow data to be 4s old",
		"Sessions of contenders have a TTL of 10s and a lock-delay of 15s.",
		"Sessions of contenders have the health checks of a client agent and its service (ID job) and a lock-delay of 15s.",
		"no write outage lasts longer than 25s",
		"default read is older than 3s",
		"serves reads and writes in time, also during faults: holds",
		"detected in time, also during faults: holds",
		"unless a fault targets it by name: holds",
		"Transactions are linearizable: violated",
		"its sessions are linearizable: violated",
	} {
		if !strings.Contains(text, want) {
			t.Errorf("Plan() lacks %q:\n%s", want, text)
		}
	}
}

func TestPlanDescribesFaultDurations(t *testing.T) {
	s, err := format.Parse("x.yaml", []byte(`
duration: 30s
faults:
  - {kind: clock-drift, target: s2, rate: 110%}
  - {kind: disk-slow, target: s1, by: 1s, at: 5s, for: 10s}
  - {kind: pause, target: s3, at: 6s, for: 500s}
  - {kind: kill, target: s4, at: 7s}
  - {kind: partition, target: s1, to: s5, at: 8s, for: 1s}
  - {kind: slow-link, target: leader, with: s5, by: 1s, at: 9s, for: 1s}
`))
	if err != nil {
		t.Fatal(err)
	}
	text := explain.Plan(draw.Plan(*s, 1))
	for _, want := range []string{
		"the clock of s2 runs at 1.100 of true time, until the fault phase ends at 30s\n",
		"the median fsync of s1 takes 1s, for 10s\n", "s3 is paused, until the fault phase ends at 30s\n",
		"kill -9 of s4, started again at once\n", "the link from s1 to s5 is cut, for 1s\n",
		"the link between the current leader and s5 is slower by 1s, for 1s\n",
	} {
		if !strings.Contains(text, want) {
			t.Errorf("Plan() lacks %q:\n%s", want, text)
		}
	}
}

func TestClockRatePrecision(t *testing.T) {
	for _, c := range []struct {
		rate     float64
		num, den int64
		text     string
	}{
		{0.1, 100, 1000, "0.100"}, {0.15, 150, 1000, "0.150"}, {1.25, 1250, 1000, "1.250"}, {1, 1000, 1000, ""},
		{10, 10000, 1000, "10.000"}, {1.0004, 100040, 100000, "1.00040"}, {0.9999, 99990, 100000, "0.99990"},
		{1.234567, 123457, 100000, "1.23457"}, {9.99999, 999999, 100000, "9.99999"},
	} {
		s, err := format.Parse("x.yaml", fmt.Appendf(nil, "clocks: {rates: [%v, %v]}\n", c.rate, c.rate))
		if err != nil {
			t.Fatal(err)
		}
		plan := draw.Plan(*s, 1)
		if got := plan.Servers[0].Clock(); got.Num != c.num || got.Den != c.den {
			t.Errorf("Clock() at rate %v = %d/%d, want %d/%d", c.rate, got.Num, got.Den, c.num, c.den)
		}
		mentioned := strings.Contains(explain.Plan(plan), "The clock of s1 runs at "+c.text)
		if mentioned != (c.text != "") {
			t.Errorf("Plan() with a rate of %v =\n%swant the rate as %q (empty: no line about it)",
				c.rate, explain.Plan(plan), c.text)
		}
	}
}
