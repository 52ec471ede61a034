// Package agentmodel is the reference model of an agent's own services, checks and maintenance modes (Consul: "Agent
// HTTP API"; docs/agent/services.md). It shares no code with the agent. It describes one client that sends one request at a
// time, and ignores the registrations of others.
//
//   - model.go: the state, and what unknown outcomes and restarts may do to it.
//   - generate.go: random changes; definition.go: their bodies; change.go: their effects.
//   - agent.go: the exact model, with time and configuration files; probe.go: its periodic checks;
//     removal.go: its removal of services that keep failing.
//   - read.go: the responses to reads, and their comparison.
package agentmodel

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// The statuses of checks and services.
const (
	passing     = "passing"
	warning     = "warning"
	critical    = "critical"
	maintenance = "maintenance" // also the type of a maintenance mode's check
)

// A Service has the fields of a service that the model predicts. The zero value stands for a missing service.
type Service struct {
	ID, Service, Address string
	Port                 int
	Tags                 []string
	Meta                 map[string]string
	Weights              weights
	TaggedAddresses      map[string]address
	EnableTagOverride    bool
	placement

	fromFile bool
	earlier  *Service // as releases up to 0.9.0 show it, if they lack its default port
}

// placement has the fields of a service that an agent passes on as they are.
type placement struct {
	SocketPath string   `json:",omitzero"`
	Ports      []port   `json:",omitzero"`
	Locality   locality `json:",omitzero"`
}

type port struct {
	Name    string
	Port    int
	Default bool
}

// defaultPort returns the number of the first default port, or 0.
func (p placement) defaultPort() int {
	for _, named := range p.Ports {
		if named.Default && named.Port > 0 && named.Port <= 65535 {
			return named.Port
		}
	}
	return 0
}

type locality struct{ Region, Zone string }

type weights struct{ Passing, Warning int }

type address struct {
	Address string
	Port    int
}

// A Check has the fields of a check that the model predicts. The zero value stands for a missing check.
type Check struct {
	definition
	result
	ServiceID, ServiceName string // as the service has them
	ServiceTags            []string

	spec     *checkSpec
	run      *run // nil until an Agent has started the check
	failing  streak
	fromFile bool
	saved    savedCheck // unless fromFile
}

// savedCheck is what a start finds of a check that a request has registered.
type savedCheck struct {
	serviceID string // as the service spelled it when the check was saved
	spec      *checkSpec
}

type definition struct {
	CheckID, Name, Notes, Type string
	owner                      string // the key of its service; "" for the node
}

// equal reports whether two definitions are the same. The spelling of a maintenance is that of its service, and no part of it.
func (d definition) equal(other definition) bool {
	if d.Type == maintenance {
		d.CheckID, other.CheckID = keyOf(d.CheckID), keyOf(other.CheckID)
	}
	return d == other
}

type result struct {
	Status, Output string
	anyOutput      bool // the model does not predict Output
}

// keyOf returns the key of a service or check in a Registry. IDs ignore letter case, and keep that of their latest registration.
func keyOf(id string) string { return strings.ToLower(id) }

// A Registry holds services and checks by the keys of their IDs.
type Registry struct {
	Services map[string]Service
	Checks   map[string]Check
	// LeavesNodeMaintenance says that somebody else sets the node's maintenance mode. The model then neither changes nor
	// predicts that mode.
	LeavesNodeMaintenance bool
	// MayBeEarlier says that the agent may run an earlier release. Up to 0.9.0, a default port does not fill Port. Up to
	// 0.10.0, a registration restarts no timer of an equal check, and a critical status counts as a failure without a result.
	MayBeEarlier bool
}

func newRegistry() Registry {
	return Registry{Services: map[string]Service{}, Checks: map[string]Check{}}
}

func (r Registry) clone() Registry {
	r.Services = maps.Clone(r.Services)
	r.Checks = maps.Clone(r.Checks)
	return r
}

func (r Registry) hasService(id string) bool { return r.Services[keyOf(id)].Service != "" }

func (r Registry) hasCheck(id string) bool { return r.Checks[keyOf(id)].Name != "" }

// link gives each check the ID, name and tags of its service.
func (r Registry) link() {
	for id, c := range r.Checks {
		s := r.Services[c.owner]
		c.ServiceID, c.ServiceName, c.ServiceTags = s.ID, s.Service, s.Tags
		if id == serviceMaintenance+c.owner {
			c.CheckID = serviceMaintenance + s.ID
		}
		r.Checks[id] = c
	}
}

// A Model tracks the registry of an agent.
type Model struct {
	Registry
	saved   map[string]result   // the last update of each TTL check, which survives a restart
	updates map[string][]result // all that each may have had since it was last removed; a disk may keep any of them

	// After a change with an unknown outcome, the agent's memory and disk may each hold either version of an object,
	// until an acknowledged change replaces it.
	otherServices map[string][]Service
	otherChecks   map[string][]definition
	unknownResult map[string]bool // see mayShow

	doubted   *Change // a change with an unknown outcome since the last call of Observe
	restarted bool    // since the last call of Observe
}

// New returns the model of an agent without registrations.
func New() *Model {
	return &Model{
		Registry:      newRegistry(),
		saved:         map[string]result{},
		updates:       map[string][]result{},
		otherServices: map[string][]Service{},
		otherChecks:   map[string][]definition{},
		unknownResult: map[string]bool{},
	}
}

// changed returns the IDs of the services and checks whose definitions differ in two registries.
func changed(a, b Registry) (services, checks []string) {
	services = slices.DeleteFunc(keys(a.Services, b.Services), func(id string) bool {
		return difference(a.Services[id], b.Services[id]) == nil
	})
	checks = slices.DeleteFunc(keys(a.Checks, b.Checks), func(id string) bool {
		return a.Checks[id].definition.equal(b.Checks[id].definition)
	})
	return services, checks
}

// keys returns the keys of two maps in order.
func keys[V any](a, b map[string]V) []string {
	all := slices.AppendSeq(slices.Collect(maps.Keys(a)), maps.Keys(b))
	slices.Sort(all)
	return slices.Compact(all)
}

// Commit records that a change got its expected status.
func (m *Model) Commit(c Change) {
	services, checks := changed(m.Registry, c.after)
	for _, id := range services {
		delete(m.otherServices, id)
	}
	for _, id := range checks {
		delete(m.otherChecks, id)
		if !c.after.hasCheck(id) || c.after.Checks[id].owner != m.Checks[id].owner {
			delete(m.saved, id)
			delete(m.updates, id)
		}
	}
	if c.updated != "" {
		m.addUpdate(c)
		m.saved[c.updated] = c.after.Checks[c.updated].result
		delete(m.unknownResult, c.updated)
	}
	m.Registry = c.after
}

func (m *Model) addUpdate(c Change) {
	if next := c.after.Checks[c.updated].result; !slices.Contains(m.updates[c.updated], next) {
		m.updates[c.updated] = append(m.updates[c.updated], next)
	}
}

// Doubt records that the outcome of a change is unknown. Observe must precede the next change.
func (m *Model) Doubt(c Change) {
	services, checks := changed(m.Registry, c.after)
	for _, id := range services {
		m.otherServices[id] = append(m.otherServices[id], m.Services[id], c.after.Services[id])
	}
	for _, id := range checks {
		m.otherChecks[id] = append(m.otherChecks[id], m.Checks[id].definition, c.after.Checks[id].definition)
		m.unknownResult[id] = true
	}
	if c.updated != "" {
		m.addUpdate(c)
		m.unknownResult[c.updated] = true
	}
	m.doubted = &c
}

// Restart records that the agent has a new process. A check then has the result of its last update, or is critical.
// A lossy restart, as after a power failure, may lose updates. Observe must precede the next change.
func (m *Model) Restart(lossy bool) {
	for id, c := range m.Checks {
		c.result = cmp.Or(m.saved[id], result{Status: critical})
		m.Checks[id] = c
		if lossy && c.Type != maintenance {
			m.unknownResult[id] = true
		}
	}
	m.restarted = true
}

// Observe compares the registry that the agent shows with the model, which learns from it what was unknown.
func (m *Model) Observe(got Registry) error {
	if m.doubted == nil && !m.restarted {
		return m.Compare(got, nil)
	}
	if err := m.checkAtomic(got); err != nil {
		return err
	}
	want := m.closestTo(got)
	if err := want.Compare(got, nil); err != nil {
		return fmt.Errorf("%w; no change with an unknown outcome explains that", err)
	}
	if m.restarted {
		clear(m.unknownResult)
		clear(m.saved)
		for id, c := range want.Checks {
			m.saved[id] = c.result
		}
	}
	m.Registry, m.doubted, m.restarted = want, nil, false
	return nil
}

// closestTo returns the possible registry that has the most in common with got.
func (m *Model) closestTo(got Registry) Registry {
	want := m.clone()
	for id, versions := range m.otherServices {
		if slices.ContainsFunc(versions, func(s Service) bool { return difference(got.Services[id], s) == nil }) {
			want.Services[id] = got.Services[id]
		}
	}
	maps.DeleteFunc(want.Services, func(id string, _ Service) bool { return !want.hasService(id) })
	orphaned := func(d definition) bool { return d.owner != "" && !want.hasService(d.owner) }
	for _, id := range keys(want.Checks, got.Checks) {
		c, others := want.Checks[id], m.otherChecks[id]
		if slices.ContainsFunc(others, got.Checks[id].definition.equal) || !got.hasCheck(id) && slices.ContainsFunc(others, orphaned) {
			c.definition = got.Checks[id].definition
		}
		if !want.hasCheck(id) {
			c.result = result{Status: critical}
		}
		if isUnknown := m.unknownResult[id] || !want.hasCheck(id); isUnknown && m.mayShow(id, got.Checks[id].result) {
			c.result = got.Checks[id].result
		}
		if want.Checks[id] = c; !want.hasCheck(id) || orphaned(c.definition) {
			delete(want.Checks, id)
		}
	}
	want.link()
	return want
}

// mayShow reports whether a check whose result is unknown may have this one. A fault can lose updates, but cannot invent one.
func (m *Model) mayShow(id string, r result) bool {
	isInitial := m.doubted != nil && !m.restarted && r == m.doubted.after.Checks[id].result
	return isInitial || r == result{Status: critical} || slices.Contains(m.updates[id], r)
}

// checkAtomic reports a service that an interrupted registration or removal has left without one of its checks: it
// would count as passing.
func (m *Model) checkAtomic(got Registry) error {
	if m.doubted == nil {
		return nil
	}
	before, after := m.Registry, m.doubted.after
	for _, r := range []Registry{before, after} {
		for _, id := range slices.Sorted(maps.Keys(r.Checks)) {
			s := r.Checks[id].owner
			onlyDoubt := len(m.otherServices[s]) == 2
			if onlyDoubt && before.hasService(s) != after.hasService(s) && got.hasService(s) && !got.hasCheck(id) {
				return fmt.Errorf("the interrupted request %v left the service %q without its check %q", m.doubted, s, id)
			}
		}
	}
	return nil
}
