// Package tour checks that a cluster serves as before, whatever has happened to it.
//
// A storm draws few features and few events, and many bugs need one of each, in that order. Drawing more of both would
// cost their product. The tour costs their sum: a lap has one stop for each feature, and follows each event, which is called
// a chore. Its limits are shorter than the agents' periodic fallbacks, so that those cannot hide a broken prompt path.
//
// The tour comes after the reports of all clients and models, so none of them sees its objects or its chores. It takes no lap
// before the faults: they would begin during that lap, and its standing queries would count as leaks. Only raft's invariants
// are checked beside it.
//
//   - tour.go: the sequence of laps and chores; datacenter.go: what stays in place between them.
//   - omissions.go: what the tour leaves out, and when a failure is excused.
//   - visit.go: waiting for an outcome; client.go: the requests.
//   - stops.go: the table of stops. They are in queries.go, answers.go, keys.go, sessions.go, services.go, events.go,
//     access.go, certificates.go, wan.go and operator.go.
//   - chores.go: the table of chores. They are in actions.go and outages.go.
//   - census.go: the comparison of the agents' goroutines between laps.
package tour

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"tribune/impl/api"
	"tribune/impl/config"
	"tribune/scenarios/cluster"
	"tribune/scenarios/verdict"
	"tribune/scenarios/workload/goroutines"
	"tribune/sim/nemesis"
	"tribune/sim/trace"
)

// phaseLimit bounds a lap or a chore. It only matters if an agent deadlocks, since each wait has a shorter limit.
const phaseLimit = 10 * time.Minute

// A Tour is the tour of one run.
type Tour struct {
	cluster *cluster.Cluster
	monitor *cluster.Monitor

	run         Run
	client      *client
	nemesis     *nemesis.Nemesis // its log is separate from that of the fault phase, which the measures describe
	datacenters []*datacenter
	tokens      tokens
	handlers    handlers
	censuses    map[incumbent]census

	after        aftermath // of the last chore
	marks        int       // the number of calls of mark
	excused      []string  // the stops and chores whose failures the agents' own settings may explain
	hasLeftovers bool      // a chore has ended half-way, so its objects and their tasks remain
}

// An aftermath is what a chore leaves for the next lap.
type aftermath struct {
	of        string   // completes "after", as in "the faults"
	backoff   bool     // the agents' requests have failed, so that their retries may be delayed
	disturbed []string // the agents whose checks may have failed, and whose sessions may have ended
}

// New returns the tour of a cluster whose agents have not started, or nil if its scenario has none.
func New(c *cluster.Cluster, m *cluster.Monitor) *Tour {
	if !c.Plan.Scenario.HasTour() {
		return nil
	}
	t := &Tour{cluster: c, monitor: m, censuses: map[incumbent]census{}}
	c.Configure = t.configure
	return t
}

// configure completes the configuration of an agent's new process.
func (t *Tour) configure(agent string, c *config.Config) {
	if !hasOwnConfig(t.cluster.Plan.Scenario) {
		c.DisableRemoteExec = false
	}
	c.Watches = append(c.Watches, t.watchesOf(agent)...)
}

// A Run is what a tour needs from its run.
type Run struct {
	// AdminSecret is the secret of a management token, or "".
	AdminSecret string
	// Record receives the course of the tour. Its phases are current even if the tour never returns.
	Record *verdict.Toured
	// Begin is called at the start of each phase, with its description and its longest duration.
	Begin func(phase string, limit time.Duration)
	// Omit is called for each part of the tour that is left out, with a text that completes "not checked:". It must ignore
	// repetitions.
	Omit func(format string, args ...any)
	// LeadInTurn is called at most once, and reports whether the tour can go on. It comes after the first lap, since an
	// election repairs much of what faults have left in a process.
	LeadInTurn func() bool
}

// Take takes the tour, up to its first failure. The cluster must have recovered and be closed, and its other clients must
// have ended. If it cannot be expected to serve at all agents, the result is not Asked.
func (t *Tour) Take(r Run) verdict.Reached {
	c := t.cluster
	t.run = r
	if obstacle := t.obstacle(); obstacle != "" {
		r.Omit("the tour, since %s", obstacle)
		r.LeadInTurn()
		return verdict.Reached{}
	}
	began := c.World.Now()
	t.client = newClient(c.World, r.AdminSecret)
	t.nemesis = nemesis.New(c.World, c.Plan.Scenario.FaultTopology(), c)
	t.datacenters = newDatacenters(c)
	t.omitForLackOfToken()

	processes := t.processes()
	stopWatching := t.monitor.WatchRaft()
	err := t.takeLaps()
	ended := c.World.Now()
	t.endPhase()
	t.client.close()
	stopWatching()
	r.Record.Faults = t.nemesis.Log()
	r.Record.Restarted = t.restartedSince(processes)

	if err != nil {
		r.Record.FailedAt = ended
		if f, found := errors.AsType[*failure](err); found {
			r.Record.FailedAt = f.at
		}
		return verdict.Reached{Asked: true, Text: fmt.Sprintf("%v (at %.3f s)", err, r.Record.FailedAt.Seconds())}
	}
	reached := verdict.Reached{Asked: true, OK: true, After: c.World.Now() - began}
	if len(t.excused) > 0 {
		reached.Text = "without " + strings.Join(t.excused, ", ")
	}
	return reached
}

// members returns all agents, also those that the tour does not visit.
func (t *Tour) members() []string {
	return slices.Concat(t.cluster.Plan.MemberNames(), t.cluster.Plan.RemoteServers())
}

// processes returns the number of each agent's current process.
func (t *Tour) processes() map[string]int {
	all := map[string]int{}
	for _, agent := range t.members() {
		all[agent] = t.cluster.World.Node(agent).Starts()
	}
	return all
}

// restartedSince returns the agents that no longer have the given processes.
func (t *Tour) restartedSince(earlier map[string]int) []string {
	current := t.processes()
	return slices.DeleteFunc(t.members(), func(agent string) bool { return current[agent] == earlier[agent] })
}

func (t *Tour) takeLaps() error {
	s := t.cluster.Plan.Scenario
	t.after = aftermath{of: "the faults", backoff: true}
	if s.IsStepwise() {
		t.after.of = "the steps"
	}
	if err := t.takeFirstLap(); err != nil {
		return err
	}
	if s.Recovery.EachLeads {
		t.beginPhase(verdict.EachLeadsPhase)
	}
	itinerary := Itinerary(s, t.cluster.Plan.Seed)
	if !t.run.LeadInTurn() {
		t.omitChores(itinerary)
		return nil
	}
	t.cluster.Reopen()
	defer t.cluster.Close()
	for i, name := range itinerary {
		t.after = aftermath{of: fmt.Sprintf("%q", name)}
		names := []string{name}
		if i == 0 && s.Recovery.EachLeads && Lacks(s, secondTerm) == "" {
			// The turns have no lap of their own. This also gives the agents their first roles back, for the census.
			names = slices.Compact([]string{secondTerm, name})
			t.after.of = `each voter has led, and after "` + strings.Join(names, `" and "`) + `"`
		}
		for _, name := range names {
			if err := t.do(choreNamed(name)); err != nil {
				return err
			}
		}
		if err := t.takeLap(); err != nil {
			return err
		}
	}
	return nil
}

// beginPhase ends the current phase, and begins the one with this name; see verdict.Phase.
func (t *Tour) beginPhase(name string) {
	t.endPhase()
	phase := verdict.Phase{Name: name, At: t.cluster.World.Now()}
	t.run.Record.Phases = append(t.run.Record.Phases, phase)
	t.note("%s%s", name, beginsSuffix)
	t.run.Begin(phase.String(), phaseLimit)
}

func (t *Tour) endPhase() {
	if phases := t.run.Record.Phases; len(phases) > 0 {
		phases[len(phases)-1].Until = t.cluster.World.Now()
	}
}

// beginsSuffix follows the name of a phase in the event of its beginning.
const beginsSuffix = " begins"

// PhaseOf returns the name of the phase that begins with an event of a trace, or "".
func PhaseOf(e trace.Event) string {
	name, begins := strings.CutSuffix(e.Text, beginsSuffix)
	if e.Node != touristName || !begins || strings.Contains(name, " ") {
		return ""
	}
	return name
}

// takeFirstLap is like takeLap, but leaves out the stops whose failures the agents' own settings may explain.
func (t *Tour) takeFirstLap() error {
	t.beginPhase(verdict.LapPhase)
	if err := t.awaitNodes(); err != nil {
		if !t.mayExcuse() {
			return fmt.Errorf("the first lap cannot begin: %w", err)
		}
		t.run.Omit("that the catalog has all agents before the tour, %s: %v", perhapsSettings, err)
	}
	beforeLap := goroutines.ByNode()
	failed := t.makeStops()
	switch {
	case len(failed) == 0:
		return t.endLap(beforeLap)
	case !t.mayExcuse():
		return t.blame(failed)
	}
	for _, f := range failed {
		t.excuse("stop", f.name, f.err)
	}
	t.run.Omit("the census of goroutines in the tour's first lap, since a failed stop may leave some that end later")
	return nil
}

// awaitNodes waits until the catalog has each agent's node. Only a periodic sync repairs one that a client has removed.
func (t *Tour) awaitNodes() error {
	v := &visit{Tour: t}
	v.awaitChecks(t.everyAgent(), t.cluster.Plan.Scenario.Recovery.Members.Duration, statuses{api.SerfCheckID: api.HealthPassing})
	return v.err
}

// takeLap makes all stops, and then takes the census.
func (t *Tour) takeLap() error {
	t.beginPhase(verdict.LapPhase)
	beforeLap := goroutines.ByNode()
	if failed := t.makeStops(); len(failed) > 0 {
		return t.blame(failed)
	}
	return t.endLap(beforeLap)
}

// endLap takes the census, unless the tour itself has left tasks behind.
func (t *Tour) endLap(beforeLap map[string]map[string]string) error {
	if t.hasLeftovers {
		t.run.Omit("the census of goroutines after a failed chore, which may leave its services and their checks behind")
		return nil
	}
	if err := t.takeCensus(beforeLap); err != nil {
		return fmt.Errorf("the census of goroutines failed after %s: %w", t.after.of, err)
	}
	return nil
}

// A failedStop is the name of a stop, and its failure.
type failedStop struct {
	name string
	err  error
}

// makeStops makes all stops at the same time, in all datacenters, and returns those that have failed.
func (t *Tour) makeStops() []failedStop {
	all := slices.DeleteFunc(stops(), func(s stop) bool {
		return slices.Contains(t.excused, s.name) || s.needs != nil && !s.needs(t)
	})
	outcomes := make([]failedStop, len(all))
	var wg sync.WaitGroup
	for i, s := range all {
		wg.Go(func() { outcomes[i] = failedStop{s.name, t.makeStop(s)} })
	}
	wg.Wait()
	return slices.DeleteFunc(outcomes, func(f failedStop) bool { return f.err == nil })
}

// blame returns the error of the stop that has failed first, since that one is nearest to the cause.
func (t *Tour) blame(failed []failedStop) error {
	timeOf := func(s failedStop) time.Duration {
		f, _ := errors.AsType[*failure](s.err) // a visit has no other errors
		return f.at
	}
	first := slices.MinFunc(failed, func(a, b failedStop) int { return cmp.Compare(timeOf(a), timeOf(b)) })
	return fmt.Errorf("%q failed after %s: %w", first.name, t.after.of, first.err)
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
