// Package tour checks that a cluster serves as before, whatever has happened to it.
//
// A storm draws few features and few events, and many bugs need one of each, in that order. Drawing more of both would
// cost their product. The tour costs their sum: a lap has one stop for each feature, and follows each event, which is called
// a chore. Its limits are shorter than the agents' periodic fallbacks, so that those cannot hide a broken prompt path.
//
// The tour comes after the reports of all clients and models, so none of them sees its objects or its chores. It takes no lap
// before the faults: they would begin during that lap, and its standing queries would count as leaks.
//
//   - tour.go: the sequence of laps and chores; datacenter.go: what stays in place between them.
//   - visit.go: waiting for an outcome; client.go: the requests.
//   - stops.go: the table of stops. They are in queries.go, answers.go, keys.go, sessions.go, services.go, events.go,
//     access.go, certificates.go, wan.go and operator.go.
//   - chores.go: the table of chores. They are in actions.go and outages.go.
//   - census.go: the comparison of the agents' goroutines between laps.
package tour

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"tribune/impl/api"
	"tribune/impl/config"
	"tribune/scenarios/cluster"
	"tribune/scenarios/internal/goroutines"
	"tribune/scenarios/spec"
	"tribune/scenarios/verdict"
	"tribune/sim/nemesis"
	"tribune/sim/trace"
)

// phaseLimit bounds a lap or a chore. It only matters if an agent deadlocks, since each wait has a shorter limit.
const phaseLimit = 10 * time.Minute

// A Tour is the tour of one run.
type Tour struct {
	cluster *cluster.Cluster
	monitor *cluster.Monitor
	configs map[string]*config.Config // by agent: that of its latest process, which rereads it on a reload

	client      *client
	nemesis     *nemesis.Nemesis // its log is separate from that of the fault phase, which the measures describe
	datacenters []*datacenter
	tokens      tokens
	handlers    handlers
	censuses    map[incumbent]census

	after   aftermath // of the last chore
	marks   int       // the number of calls of mark
	skipped []string  // the stops and chores that the agents' own settings do not allow
}

// An aftermath is what a chore leaves for the next lap.
type aftermath struct {
	of        string   // completes "after", as in "the chore reboot"
	backoff   bool     // the agents' requests have failed, so that their retries may be delayed
	disturbed []string // the agents whose checks may have failed, and whose sessions may have ended
}

// New returns the tour of a cluster whose agents have not started, or nil if its scenario has none.
func New(c *cluster.Cluster, m *cluster.Monitor) *Tour {
	if !c.Plan.Scenario.HasTour() {
		return nil
	}
	t := &Tour{cluster: c, monitor: m, configs: map[string]*config.Config{}, censuses: map[incumbent]census{}}
	c.Configure = t.configure
	return t
}

// configure completes the configuration of an agent's new process.
func (t *Tour) configure(agent string, c *config.Config) {
	if !t.hasOwnSettings() {
		c.DisableRemoteExec = false
	}
	c.Watches = append(c.Watches, t.handlers.watchesOf(agent)...)
	t.configs[agent] = c
}

// hasOwnSettings reports whether a user's files or steps decide the agents' settings and tokens. Those may rule out any
// feature, so the first lap is then a control: a stop that fails there is left out.
func (t *Tour) hasOwnSettings() bool {
	s := &t.cluster.Plan.Scenario
	return s.IsStepwise() || s.Config != nil
}

// A Run is what a tour needs from its run.
type Run struct {
	// AdminSecret is the secret of a management token, or "".
	AdminSecret string
	// Begin is called at the start of each lap and chore, with its description and its longest duration.
	Begin func(phase string, limit time.Duration)
	// LeadInTurn is called once, and reports whether the tour can go on. It comes after the first lap, since an election
	// repairs much of what faults have left in a process.
	LeadInTurn func() bool
}

// Take takes the tour, up to its first failure. The cluster must have recovered and be closed, and its other clients must
// have ended. If it cannot be expected to serve at all agents, the result is not Asked.
func (t *Tour) Take(r Run) verdict.Reached {
	c := t.cluster
	if !t.applies() {
		r.LeadInTurn()
		return verdict.Reached{}
	}
	began := c.World.Now()
	t.client = newClient(c.World, r.AdminSecret)
	t.nemesis = nemesis.New(c.World, c.Plan.Scenario.FaultTopology(), c)
	t.datacenters = newDatacenters(c)
	err := t.takeLaps(r)
	t.client.close()
	if err != nil {
		return verdict.Reached{Asked: true, Text: err.Error()}
	}
	reached := verdict.Reached{Asked: true, OK: true, After: c.World.Now() - began}
	if len(t.skipped) > 0 {
		reached.Text = "the agents' settings rule out " + strings.Join(t.skipped, ", ")
	}
	return reached
}

// applies reports whether all agents must serve as the tour expects.
func (t *Tour) applies() bool {
	c := t.cluster
	agents := slices.Concat(c.Plan.MemberNames(), c.Plan.RemoteServers())
	if !c.AllUpgraded(agents) {
		return false // an earlier release has faults that were fixed since
	}
	// Restorers ask for grace periods. In one, a restored node keeps its ID from the agent that now has it under another name.
	mayBeInGrace := c.Plan.Scenario.Workload.Groups[spec.Restorers] > 0
	return !mayBeInGrace || !c.Affected(nemesis.ChangesName, 0, agents...)
}

func (t *Tour) takeLaps(r Run) error {
	r.Begin("the first lap of the tour", phaseLimit)
	t.after = aftermath{of: "the faults", backoff: true}
	if err := t.awaitNodes(); err != nil && !t.hasOwnSettings() {
		return fmt.Errorf("the first lap cannot begin: %w", err)
	}
	if err := t.takeLap(t.hasOwnSettings()); err != nil {
		return err
	}
	if !r.LeadInTurn() {
		return nil
	}
	t.cluster.Reopen()
	defer t.cluster.Close()
	s := t.cluster.Plan.Scenario
	for i, name := range Itinerary(s, t.cluster.Plan.Seed) {
		r.Begin("the chore "+name, phaseLimit)
		t.after = aftermath{of: "the chore " + name}
		names := []string{name}
		if i == 0 && s.Recovery.EachLeads && Lacks(s, secondTerm) == "" {
			// The turns have no lap of their own. This also gives the agents their first roles back, for the census.
			t.after.of = "the voters' turns, a second term and " + t.after.of
			names = slices.Compact([]string{secondTerm, name})
		}
		for _, name := range names {
			if err := t.do(choreNamed(name)); err != nil {
				return err
			}
		}
		r.Begin("the lap after the chore "+name, phaseLimit)
		if err := t.takeLap(false); err != nil {
			return err
		}
	}
	return nil
}

// awaitNodes waits until the catalog has each agent's node. Only a periodic sync repairs one that a client has removed.
func (t *Tour) awaitNodes() error {
	v := &visit{Tour: t}
	v.awaitChecks(t.everyAgent(), t.cluster.Plan.Scenario.Recovery.Members.Duration, statuses{api.SerfCheckID: api.HealthPassing})
	return v.err
}

// takeLap makes all stops at the same time, in all datacenters, and then takes the census.
func (t *Tour) takeLap(isControl bool) error {
	t.note("a lap begins after %s", t.after.of)
	all := slices.DeleteFunc(stops(), func(s stop) bool {
		return slices.Contains(t.skipped, s.name) || s.needs != nil && !s.needs(t)
	})
	beforeLap := goroutines.ByNode()
	errs := make([]error, len(all))
	var wg sync.WaitGroup
	for i, s := range all {
		wg.Go(func() { errs[i] = t.makeStop(s) })
	}
	wg.Wait()
	for i, err := range errs {
		switch {
		case err == nil:
		case isControl:
			t.skipped = append(t.skipped, all[i].name)
		default:
			return fmt.Errorf("the stop %s failed after %s: %w", all[i].name, t.after.of, err)
		}
	}
	if len(t.skipped) > 0 && isControl {
		return nil // those stops may have left tasks that end later
	}
	if err := t.takeCensus(beforeLap); err != nil {
		return fmt.Errorf("the census failed after %s: %w", t.after.of, err)
	}
	return nil
}

// makeStop makes a stop in each datacenter, or once for all.
func (t *Tour) makeStop(s stop) error {
	began := t.cluster.World.Now()
	datacenters := t.datacenters
	if s.global {
		datacenters = datacenters[:1]
	}
	errs := make([]error, len(datacenters))
	var wg sync.WaitGroup
	for i, dc := range datacenters {
		wg.Go(func() {
			v := &visit{Tour: t, dc: dc}
			s.visit(v)
			errs[i] = v.err
		})
	}
	wg.Wait()
	err := cmp.Or(errs...)
	t.note("the stop %s took %v: %v", s.name, (t.cluster.World.Now() - began).Round(time.Millisecond), err)
	return err
}

func (t *Tour) note(format string, args ...any) {
	t.cluster.World.Recordf(trace.Op, touristName, "", format, args...)
}

// mark returns a text that no earlier request had, and that is not the beginning of a later one.
func (t *Tour) mark() string {
	t.marks++
	return fmt.Sprintf("m%dm", t.marks)
}

// everyAgent returns the visited agents of all datacenters.
func (t *Tour) everyAgent() (all []string) {
	for _, dc := range t.datacenters {
		all = append(all, dc.agents...)
	}
	return all
}
