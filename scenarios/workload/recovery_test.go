package workload

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"time"

	capi "github.com/hashicorp/consul/api"

	"tribune/impl/api"
	"tribune/impl/host"
	"tribune/scenarios/cluster"
	"tribune/scenarios/cluster/machine"
	"tribune/scenarios/spec"
	"tribune/scenarios/verdict"
	"tribune/scenarios/workload/base"
	"tribune/scenarios/workload/tour"
	"tribune/sim"
)

// healedRun is a cluster of three servers and a client agent without faults. It has a stub key watcher, a stub prefix
// watcher, and three events that are marked as received by every agent.
type healedRun struct {
	*run
	tour *tour.Tour
}

// recoveries plants one canary after another in a healed cluster. It returns the failure that the recovery check
// reports for each, by canary name. The key "no canary" holds any failure reported while no canary is planted.
func recoveries(w *sim.World) map[string]string {
	h := newHealedRun(w)
	found := map[string]string{"no canary": h.firstFailure()}
	for name, plant := range h.canaries() {
		found[name] = plant()
		if reason := h.firstFailure(); reason != "" {
			found["no canary"] += "after removing the canary " + name + ": " + reason + "\n"
		}
	}
	h.Cluster.Close()
	found["Tour, an agent that does not respond"] = h.tourWithPausedAgent()
	return found
}

// tourWithPausedAgent is a canary that cannot be removed, since the tour leaves its objects in the catalog.
func (h *healedRun) tourWithPausedAgent() string {
	resume := h.World.Node("a1").Pause()
	defer resume()
	return h.tour.Take(tour.Run{
		Record: &verdict.Toured{}, Begin: func(string, time.Duration) {}, Omit: func(string, ...any) {},
		LeadInTurn: func() bool { return false },
	}).Text
}

func newHealedRun(w *sim.World) *healedRun {
	s := spec.Defaults()
	s.Topology = spec.Topology{Servers: 3, Agents: 1, Clients: 1}
	s.Recovery.Tour = new(true)
	c := cluster.New(w, spec.NewPlan(s, 1))
	set := New(c, cluster.NewMonitor(c))
	set.env.Machines.Calm = true
	r := &run{Env: set.env}
	h := &healedRun{r, tour.New(c, r.Monitor)}
	for _, workload := range set.workloads {
		switch workload := workload.(type) {
		case *services:
			r.services = workload
		case *locks:
			r.lock = workload.lock
		case *watches:
			r.watches = workload
		case *events:
			r.events = workload
		case *programs:
			r.programs = workload
		}
	}
	for _, name := range c.Plan.ServerNames() {
		c.StartAgent(name)
	}
	r.services.startMachines()
	r.services.Start()
	r.watches.keys.all = []*keyWatcher{{watcher: r.blockingClient(), key: "x"}}
	r.watches.prefixes.all = []*prefixWatcher{{watcher: r.blockingClient()}}
	r.events.final = []string{"e1", "e2", "e3"}
	for _, member := range c.Plan.MemberNames() {
		r.events.received[member] = map[string]bool{"e1": true, "e2": true, "e3": true}
	}
	r.lock.acquisitions = []acquisition{{1, time.Hour}}
	r.programs.all = []*program{{programs: r.programs, name: "u1", lockAcquired: 1, slotAcquired: 1,
		found: []string{"u1"}}}
	return h
}

// firstFailure waits in turn for the recovery conditions, except Write, Datacenters and Tokens. It returns why the
// first unmet one fails, or "".
func (h *healedRun) firstFailure() string {
	for _, condition := range []func() (bool, string){
		h.hasLeader, h.Monitor.Equal, h.lock.reacquired, h.Monitor.Members, h.services.settled, h.watches.settled,
		h.events.settled, h.Monitor.Group,
		h.programs.settled,
	} {
		if got := h.Cluster.Until(2*minute, condition); !got.OK {
			return got.Text
		}
	}
	return ""
}

func (h *healedRun) hasLeader() (bool, string) { return h.Cluster.Leader() != "", "no server leads" }

// failureReason evaluates a condition once, and returns why it fails, or "" if it holds.
func failureReason(condition func() (bool, string)) string {
	ok, text := condition()
	if ok {
		return ""
	}
	return text
}

// withValue returns a canary that evaluates a condition with one value replaced.
func withValue[T any](value *T, other T, condition func() (bool, string)) func() string {
	return func() string {
		old := *value
		*value = other
		defer func() { *value = old }()
		return failureReason(condition)
	}
}

// withoutAgents returns a canary that evaluates a condition with all agents hidden.
func (h *healedRun) withoutAgents(condition func() (bool, string)) func() string {
	return func() string {
		agents, processes := h.Cluster.Agents(), h.Cluster.Processes()
		defer maps.Copy(agents, maps.Clone(agents))
		defer maps.Copy(processes, maps.Clone(processes))
		clear(agents)
		clear(processes)
		return failureReason(condition)
	}
}

// canaries returns the canaries by name. A name starts with the field of verdict.Recovered that must reject the canary.
func (h *healedRun) canaries() map[string]func() string {
	larger := h.Plan.Scenario
	larger.Topology.Agents++
	registered := &h.services.records["a1"].registered
	all := map[string]func() string{
		"Leader": h.withoutAgents(h.hasLeader),
		"Datacenters": func() string {
			return failureReason((&wan{Env: h.Env, routes: []base.Route{{From: 0, To: 1}}}).settled)
		},
		"Converge, a server that lags": func() string {
			h.send(func(c *capi.Client) error {
				_, err := c.KV().Put(&capi.KVPair{Key: "y"}, nil)
				return err
			})
			return failureReason(h.Monitor.Equal)
		},
		"EachLeads, a server that cannot store a term": func() string {
			resume := h.World.Node("s2").Disk().Stall()
			defer resume()
			return h.Cluster.LeadInTurn().Text
		},
		"Group, a server that is down": h.withoutAgents(h.Monitor.Group),
		"Group, a server too many": func() string {
			smaller := *h.Cluster
			s := smaller.Plan.Scenario
			s.Topology.Servers--
			smaller.Plan = spec.NewPlan(s, 1)
			return failureReason(cluster.NewMonitor(&smaller).Group)
		},
		"Converge, a server that is down": h.withoutAgents(h.Monitor.Equal),
		"Lock, not acquired again":        withValue(&h.lock.acquisitions[0].returned, 0, h.lock.reacquired),
		"Lock, without a holder":          withValue(&h.lock.acquisitions, nil, h.lock.reacquired),
		"Programs, without the lock":      withValue(&h.programs.all[0].lockAcquired, 0, h.programs.settled),
		"Programs, without a slot":        withValue(&h.programs.all[0].slotAcquired, 0, h.programs.settled),
		"Programs, without the services":  withValue(&h.programs.all[0].found, nil, h.programs.settled),
		"Members":                         withValue(h.Plan, spec.NewPlan(larger, 1), h.Monitor.Members),
		"Watches, outdated key":           withValue(&h.watches.keys.all[0].value, "a", h.watches.settled),
		"Watches, outdated prefix":        withValue(&h.watches.prefixes.all[0].list, "p/a=1@5 ", h.watches.settled),
		"Watches, outdated checks": withValue(&h.watches.health.all,
			[]*healthWatcher{{watcher: h.blockingClient(), agent: "a1"}}, h.watches.settled),
		"Events, missing on a server": withValue(&h.events.received,
			map[string]map[string]bool{"s1": h.events.received["s1"]}, h.events.settled),
		"Events, one is lost":      withValue(&h.events.final[2], "e4", h.events.settled),
		"Events, too few sent":     withValue(&h.events.final, []string{"e1", "e2"}, h.events.settled),
		"Services, without agents": h.withoutAgents(h.services.settled),
		"Services, one is down":    withValue(&h.Machines.ByAgent["a1"].JobUp, false, h.services.settled),
		"Services, never registered": withValue(registered, map[string]*registration{"d": {port: 7}},
			h.services.settled),
		"Services, not in maintenance mode": withValue(registered, map[string]*registration{
			machine.Web: {port: 80, maintenance: true},
		}, h.services.settled),
		"Services, DNS without an answer": withValue(&h.services.dns.last, nil, h.services.settled),
		"Services, wrong DNS answer":      h.withLastDNSAnswer(func(r *resolution) { r.found = []string{"10.0.5.2"} }),
		"Services, outdated DNS answer":   h.withLastDNSAnswer(func(r *resolution) { r.sent -= dnsSilence + second }),
	}
	maps.Copy(all, h.catalogCanaries())
	return all
}

// catalogCanaries returns canaries that write wrong entries to the catalog.
func (h *healedRun) catalogCanaries() map[string]func() string {
	register := func(c *capi.CatalogRegistration) string {
		h.send(func(k *capi.Client) error {
			_, err := k.Catalog().Register(c, nil)
			return err
		})
		return failureReason(h.services.settled)
	}
	base := capi.CatalogRegistration{Node: "a1", SkipNodeUpdate: true}
	return map[string]func() string{
		"Services, another node": func() string {
			defer h.send(func(c *capi.Client) error {
				_, err := c.Catalog().Deregister(&capi.CatalogDeregistration{Node: "unknown"}, nil)
				return err
			})
			return register(&capi.CatalogRegistration{Node: "unknown", Address: "10.0.14.1"})
		},
		"Services, another service": func() string {
			r := base
			r.Service = &capi.AgentService{ID: "d", Service: "d"}
			return register(&r)
		},
		"Services, another check": func() string {
			r := base
			r.Check = &capi.AgentCheck{CheckID: "d", Name: "d"}
			return register(&r)
		},
		"Services, critical serfHealth": func() string {
			r := base
			r.Check = &capi.AgentCheck{CheckID: api.SerfCheckID, Name: "d", Status: capi.HealthCritical}
			return register(&r)
		},
	}
}

// send makes a client send a request to a server, and waits for the response.
func (h *healedRun) send(request func(c *capi.Client) error) {
	n := h.AddNode(fmt.Sprint("sender", len(h.World.Nodes())))
	n.Start(func(_ context.Context, host host.Host, _ *slog.Logger) error {
		c, err := h.NewClient(0, n.Name(), host.Network(), h.Cluster.Timeout())
		if err != nil {
			return err
		}
		return request(c.APIs[0])
	})
	n.Wait()
	if err := n.Err(); err != nil {
		panic(err)
	}
}

// withLastDNSAnswer returns a canary that evaluates the services' condition with a changed last DNS answer of a1.
func (h *healedRun) withLastDNSAnswer(change func(*resolution)) func() string {
	return func() string {
		const question = "a1 " + machine.Web + ".service"
		old := h.services.dns.last[question]
		other := old
		change(&other)
		h.services.dns.last[question] = other
		defer func() { h.services.dns.last[question] = old }()
		return failureReason(h.services.settled)
	}
}
