package tour_test

import (
	"context"
	"fmt"
	"io"
	"os"
	"strings"
	"testing"
	"time"

	"tribune/impl/config"
	"tribune/impl/host"
	"tribune/internal/testenv"
	"tribune/scenarios/cluster"
	"tribune/scenarios/plan/format"
	"tribune/scenarios/spec"
	"tribune/scenarios/suite/canary"
	"tribune/scenarios/verdict"
	"tribune/scenarios/workload/tour"
	"tribune/sim"
	"tribune/sim/launch"
)

// A trial is a tour with one chore, at whose beginning something happens that no scenario can ask for.
type trial struct {
	chore    string
	settings string     // further lines of the scenario
	fault    spec.Fault // lasts for faultTime
}

const faultTime = 12 * time.Second

func trials() map[string]trial {
	return map[string]trial{
		"lost intent":  {"leave", "network: {latency: 1ms}", spec.Fault{Kind: "loss", Target: "a1", Rate: 1, Port: "serf_lan"}},
		"empty config": {"slow-disks", "config: {}", spec.Fault{Kind: "pause", Target: "a1"}},
	}
}

// TestMain rebuilds the test binary with the deterministic runtime.
func TestMain(m *testing.M) {
	children := map[string]launch.Main{}
	for name, tr := range trials() {
		children[name] = func(_ []byte, out io.Writer) { canary.World(out, tr.take) }
	}
	launch.ChildMain(children)
	if testenv.IsLong() { // only the long tests need this build
		launch.Ensure("tribune/scenarios/workload/tour", true)
	}
	os.Exit(m.Run())
}

// An outcome is the result of a trial.
type outcome struct {
	Reached verdict.Reached
	Toured  verdict.Toured
}

func (tr trial) take(w *sim.World) (o outcome) {
	text := fmt.Sprintf("topology: {servers: 1, agents: 1}\nrecovery: {tour: true, chores: [%s]}\n%s", tr.chore, tr.settings)
	s, err := format.Parse("trial.yaml", []byte(text))
	if err != nil {
		o.Reached.Text = err.Error()
		return o
	}
	c := cluster.New(w, spec.NewPlan(*s, 1))
	c.AddAgent(0, func(context.Context, host.Command) (int, error) { return 0, nil }, func(*config.Config) {})
	t := tour.New(c, cluster.NewMonitor(c))
	for _, agent := range c.Plan.MemberNames() {
		c.StartAgent(agent)
		time.Sleep(15 * time.Second)
	}
	c.Close()
	begin := func(phase string, _ time.Duration) {
		if strings.HasSuffix(phase, tr.chore) {
			tr.fault.For.Duration = faultTime
			c.Nemesis.Inject(s.FaultTopology().Draw([]spec.Fault{tr.fault}, 1, time.Nanosecond)[0])
		}
	}
	o.Reached = t.Take(tour.Run{Record: &o.Toured, Begin: begin, Omit: func(string, ...any) {}, LeadInTurn: func() bool { return true }})
	return o
}

func takeTrial(t *testing.T, name string) outcome {
	t.Helper()
	testenv.Long(t)
	t.Parallel()
	o, err := canary.Result[outcome](t.Context(), name)
	if err != nil {
		t.Fatal(err)
	}
	return o
}

func TestLongLeaveThatGossipLosesIsRepeated(t *testing.T) {
	if o := takeTrial(t, "lost intent"); !o.Reached.OK || len(o.Toured.Faults) != 2 {
		t.Errorf("Take() = %+v, with the actions %+v; want a pass after two leaves", o.Reached, o.Toured.Faults)
	}
}

func TestLongEmptyConfigExcusesNoChore(t *testing.T) {
	const want = `the chore "slow-disks" failed`
	if o := takeTrial(t, "empty config"); o.Reached.OK || !strings.Contains(o.Reached.Text, want) {
		t.Errorf("Take() = %+v, want a failure with %q", o.Reached, want)
	}
}
