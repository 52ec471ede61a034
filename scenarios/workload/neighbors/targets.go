package neighbors

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"time"

	"tribune/impl/api"
	"tribune/impl/host"
)

const (
	targetCommand   = "probe-target"
	firstTargetPort = 8001

	checkInterval = 2 * time.Second
	checkTimeout  = 6 * time.Second
)

// targets are those of the checks of one service. Two have the same type each, since those may share resources in the agent.
// The catalog must show the status of each within a time that depends on that target alone.
type targets struct {
	*Neighbors
	all []*target
}

type target struct {
	neighbor
	definition api.CheckDefinition
	port       int    // 0 for a script
	stop       func() // closes the port; nil while it is closed

	limit time.Duration // for the catalog to show the current behaviour; 0 if only a full sync need repair it
}

func newTargets(n *Neighbors) *targets {
	ts := &targets{Neighbors: n}
	for i, kind := range []string{"http", "http", "script", "script", "tcp"} {
		name := fmt.Sprintf("%s-target-%d", kind, i+1)
		t := &target{
			definition: api.CheckDefinition{CheckID: name, Name: name, Interval: checkInterval, Timeout: checkTimeout},
			port:       firstTargetPort + i,
		}
		switch kind {
		case "http":
			t.neighbor = n.newNeighbor(name, slow, failing, hanging, hanging, refusing)
			t.definition.HTTP = "http://" + n.address(t.port)
		case "script":
			t.neighbor = n.newNeighbor(name, slow, failing, hanging, hanging)
			t.definition.ScriptArgs = []string{targetCommand, name}
			t.port = 0
		case "tcp":
			t.neighbor = n.newNeighbor(name, refusing)
			t.definition.TCP = n.address(t.port)
		}
		ts.all = append(ts.all, t)
	}
	return ts
}

// service returns the service for the agent's configuration.
func (ts *targets) service() api.ServiceDefinition {
	s := api.ServiceDefinition{Name: ts.node.Name()}
	for _, t := range ts.all {
		s.Checks = append(s.Checks, t.definition)
	}
	return s
}

// listen opens or closes the port of each target, as its behaviour requires.
func (ts *targets) listen() {
	for _, t := range ts.all {
		switch isOpen := t.stop != nil; {
		case isOpen && t.behaviour == refusing:
			t.stop()
			t.stop = nil
		case !isOpen && t.behaviour != refusing && t.port != 0:
			t.stop = ts.serve(t.port, func(w http.ResponseWriter, r *http.Request) {
				if !t.respond(r.Context()) {
					w.WriteHeader(http.StatusServiceUnavailable)
				}
			})
		}
	}
}

func (ts *targets) runScript(ctx context.Context, c host.Command) (int, error) {
	i := slices.IndexFunc(ts.all, func(t *target) bool { return t.name == c.Args[1] })
	return exitStatus(ctx, ts.all[i].respond(ctx))
}

// probeResult returns the status that a probe of a target with a behaviour has, and how long it takes.
func probeResult(b behaviour) (status string, took time.Duration) {
	switch b {
	case fine:
		return api.HealthPassing, 0
	case slow:
		return api.HealthPassing, slowTime
	case hanging:
		return api.HealthCritical, checkTimeout
	}
	return api.HealthCritical, 0
}

// Step implements Party.
func (ts *targets) Step() error {
	for _, t := range ts.all {
		if err := ts.checkPrompt(t); err != nil {
			return err
		}
		if ts.World.Now() >= max(t.until, t.since+t.limit) {
			ts.change(t, ts.nextBehaviour(&t.neighbor))
		}
	}
	return nil
}

func (ts *targets) checkPrompt(t *target) error {
	age := ts.World.Now() - t.since
	if t.limit == 0 || age < t.limit {
		return nil
	}
	want, _ := probeResult(t.behaviour)
	got, err := ts.checkInCatalog(t.name)
	if err != nil || got.Status == want || !ts.calmSince(t.since) {
		return nil
	}
	var all []*neighbor
	for _, other := range ts.all {
		all = append(all, &other.neighbor)
	}
	return fmt.Errorf("%s has been %s for %v without a fault, but the catalog has the status %q, want %s within %v; %s",
		t.name, t.behaviour, age, got.Status, want, t.limit, describe(all))
}

func (ts *targets) change(t *target, next behaviour) {
	oldStatus, lastProbe := probeResult(t.behaviour)
	newStatus, nextProbe := probeResult(next)
	inCatalog, _ := ts.checkInCatalog(t.name) // without a leader there is no limit
	ts.begin(&t.neighbor, next)
	ts.listen()

	// If a late write of an earlier process has made the catalog wrong, the agent need not notice until the status changes.
	isKnown := newStatus != oldStatus || inCatalog.Status == oldStatus
	t.limit = 0
	if isKnown && ts.calmSince(t.since) {
		t.limit = ts.Plan.Scenario.Latest(lastProbe+checkInterval+nextProbe) + promptLimit
	}
}

// Finish implements Party.
func (ts *targets) Finish() (waitsFor string) {
	for _, t := range ts.all {
		if t.behaviour != fine {
			ts.change(t, fine)
		}
	}
	for _, t := range ts.all {
		if c, _ := ts.checkInCatalog(t.name); c.Status != api.HealthPassing {
			return fmt.Sprintf("%s to pass; the catalog has the status %q", t.name, c.Status)
		}
	}
	return ""
}
