package stepwise

import (
	"cmp"
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"

	"tribune/scenarios/model/mismatch"
	"tribune/scenarios/spec"
	"tribune/scenarios/spec/invariant"
	"tribune/scenarios/workload/goroutines"
	"tribune/scenarios/workload/steps"
)

// These functions of the agent may run more often at the end of a run than at its start.
const (
	refreshTask  = goroutines.CacheRefresh
	snapshotTask = "agent.(*Agent).scheduleSnapshots" // one of the serverSettings starts it
)

const (
	// libraries stands for all functions outside the agent's own code.
	libraries = "functions of libraries"
	// goroutinesPerPeer is what gRPC and raft need for the connections to another agent, in both directions. They stay open.
	goroutinesPerPeer = 12
)

// tasks counts the goroutines of a process by their outermost function.
type tasks map[string]int

// countTasks returns the tasks of each agent.
func (r *Run) countTasks() map[string]tasks {
	all, byNode := map[string]tasks{}, goroutines.ByNode()
	for _, name := range r.Names() {
		all[name] = tasks{}
		for _, function := range byNode[name] {
			own, isOwn := strings.CutPrefix(function, goroutines.AgentPrefix)
			switch {
			case !isOwn:
				own = libraries
			case strings.HasPrefix(own, refreshTask):
				own = refreshTask
			case strings.HasPrefix(own, snapshotTask):
				own = snapshotTask
			}
			all[name][own]++
		}
	}
	return all
}

// checksLeaks reports whether the run knows all that its steps have started, and can compare its processes with the first ones.
func (r *Run) checksLeaks() bool {
	s := r.Plan.Scenario
	modelsKnowAll := r.servers != nil && (len(s.Steps) == 0 || s.Stepwise.Models)
	return modelsKnowAll && !s.Upgrades()
}

// checkLeaks removes everything, and requires that the agents return to their goroutines before the first step.
func (r *Run) checkLeaks() error {
	if !r.checksLeaks() {
		return nil
	}
	if err := r.removeEverything(); err != nil {
		return mismatch.In(err, "then in the removal of everything")
	}
	// A server may not notice that the client of a blocking query is gone, until the wait has ended.
	deadline := r.World.Now() + watchTime + watchTime/16
	for pause := time.Second; ; pause = min(2*pause, time.Minute) {
		time.Sleep(pause)
		if err := r.compareTasks(r.countTasks()); err == nil || r.World.Now() > deadline {
			return breaks(invariant.NothingLeftRunning, err)
		}
	}
}

// compareTasks returns an error if an agent runs a function more often than it may.
func (r *Run) compareTasks(current map[string]tasks) error {
	cachedReads := 0
	for _, t := range current {
		cachedReads += t[refreshTask]
	}
	for _, name := range r.Names() {
		allowed := r.freshTasks(name)
		allowed[refreshTask] = cachedReads
		allowed[snapshotTask] = 1
		allowed[libraries] += len(current)*goroutinesPerPeer + cachedReads
		for _, function := range slices.Sorted(maps.Keys(current[name])) {
			if n := current[name][function]; n > allowed[function] {
				return mismatch.Got("after the removal of everything, the number of goroutines of %s in %s is %d", name, function, n).
					Want("at most %d", allowed[function])
			}
		}
	}
	return nil
}

// freshTasks returns the tasks that an agent had before the first step. A server may have become the leader since, so it gets
// the highest counts of all servers.
func (r *Run) freshTasks(agent string) tasks {
	isClient := func(name string) bool { return slices.Contains(r.Plan.AgentNames(), name) }
	most := tasks{}
	for name, t := range r.fresh {
		for function, n := range t {
			if isClient(name) == isClient(agent) {
				most[function] = max(most[function], n)
			}
		}
	}
	return most
}

// removeEverything ends what the steps have left running: the clients' queries and connections, and the watches, services
// and checks of the modelled agent.
func (r *Run) removeEverything() error {
	r.closeWatchers()
	defer r.CloseConns()
	if r.agent == nil {
		return nil
	}
	if err := r.avoidDeadlines(); err != nil {
		return err
	}
	for _, file := range []string{servicesFile, watchesFile} {
		if err := r.Take(spec.Step{Do: steps.Reload, At: modelled, File: file, Body: "{}"}); err != nil {
			return err
		}
	}
	return inOrder(func() error { return r.deregisterAll("service") }, func() error { return r.deregisterAll("check") })
}

// deregisterAll removes the services or the checks of the modelled agent.
func (r *Run) deregisterAll(kind string) error {
	all, err := fetch[map[string]struct{}](r, spec.Step{HTTP: "GET /v1/agent/" + kind + "s", At: modelled})
	for _, id := range slices.Sorted(maps.Keys(all)) {
		err = cmp.Or(err, r.Request(spec.Step{HTTP: "PUT /v1/agent/" + kind + "/deregister/" + url.PathEscape(id), At: modelled}))
	}
	return err
}
