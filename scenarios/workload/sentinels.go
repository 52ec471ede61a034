package workload

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"math"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/consul/api"
	"github.com/miekg/dns"

	"tribune/scenarios/spec"
	"tribune/scenarios/spec/invariant"
	"tribune/scenarios/workload/base"
	"tribune/sim"
	"tribune/sim/nemesis"
	"tribune/sim/trace"
)

const (
	sentinelPause     = time.Second     // between the steps of each loop
	maxSentinelAgents = 12              // client agents with a sentinel
	holdTime          = 5 * time.Second // after it, a server may no longer deny an entry

	promptLimit = 3 * time.Second // bounds a request that needs no server
	// Before an agent responds to a change, it pushes its pending changes to the catalog. It waits for that as long as
	// the servers keep responding, for up to 10 s. pushLimit adds the same slack as promptLimit does to 1 s of silence.
	pushLimit = 12 * time.Second

	// Until a server has caught up, the leader serves its stale reads. For this long after such a read, the server holds
	// further ones until its own state is as new, so that its clients see no older data.
	forwardedReadTime = 7 * time.Second

	// forgets are the effects after which a machine need not know what it held.
	forgets = nemesis.LosesDisk | nemesis.ChangesRole
	// stopsAgent are the effects by which an agent may stop serving before its process ends.
	stopsAgent = nemesis.ShutsDown | nemesis.LeavesCluster | nemesis.FailsDisk
)

// sentinels is the workload of applications on the machines of agents, which rely on their agent while the servers are
// away. They read markers, and send requests that need no server.
type sentinels struct {
	*base.Env
	base.NoResults
	markers []marker
	held    map[string]*holding // by server

	firstCaughtUp map[string]localCall       // by server: the first call that has found its process caught up
	pushes        map[string][]time.Duration // by machine: when the catalog acknowledged a write of its agent
}

// A marker is a key and a service of the same name, which nobody deletes.
type marker struct {
	name  string
	index uint64 // both exist from this index on
}

// holding is what a server has held for at least holdTime.
type holding struct {
	index   uint64
	process int      // as counted by sim.Node.Starts
	applied []uint64 // the recent applied indexes of that process, one for each sentinelPause
}

func newSentinels(env *base.Env) Workload {
	s := &sentinels{Env: env, held: map[string]*holding{}, firstCaughtUp: map[string]localCall{},
		pushes: map[string][]time.Duration{}}
	for _, server := range env.Plan.ServerNames() {
		s.held[server] = &holding{}
	}
	return s
}

func describeSentinels(s spec.Scenario) string {
	if !s.Workload.Sentinels {
		return ""
	}
	return "Sentinels on the agents' machines read keys and services that nobody deletes, and send requests that need " +
		"no server."
}

// Start implements Workload. The loops run outside any machine, so that they outlive the processes of agents.
func (s *sentinels) Start() []*sim.Node {
	if !s.Plan.Scenario.Workload.Sentinels {
		return nil
	}
	s.World.Observe(slog.LevelInfo, s.notePush)
	s.repeat(s.sample)
	s.repeat(s.addMarker)
	s.startBystanders()
	members, monitoring := s.Plan.MemberNames(), s.World.Stream("sentinel monitoring")
	s.repeat(func() { s.scrape(members[monitoring.IntN(len(members))], monitoring.IntN(2) == 0) })
	for _, machine := range members[:min(len(members), len(s.held)+maxSentinelAgents)] {
		r := s.World.Stream("sentinel " + machine)
		reads := []markerRead{{"key", s.readKey}, {"service", s.readService}, {"DNS name", s.readName}}
		if s.held[machine] == nil && s.Plan.Scenario.Workload.Groups[agentFuzzersGroup.Key] > 0 {
			reads = reads[:2] // those fuzzers change the DNS settings and the dns token of client agents
		}
		s.repeat(func() { s.readMarker(machine, reads[r.IntN(len(reads))]) })
		s.repeat(func() { s.useAgent(machine) })
	}
	return nil
}

// repeat calls step in the background, with pauses, until the fault phase ends.
func (s *sentinels) repeat(step func()) {
	s.World.Go(func() {
		for !s.Machines.Calm && !s.Cluster.Closed() {
			step()
			time.Sleep(sentinelPause)
		}
	})
}

// sample updates what the servers hold. Time in which a server cannot write to its disk does not count.
func (s *sentinels) sample() {
	previous := s.World.Now() - sentinelPause
	for _, server := range s.Plan.ServerNames() {
		h, a := s.held[server], s.Cluster.Process(server)
		process := s.World.Node(server).Starts()
		switch {
		case s.Cluster.Affected(forgets, previous, server):
			*h = holding{}
		case a == nil || process != h.process || s.Cluster.Affected(nemesis.DelaysTimers|nemesis.ShutsDown, previous, server):
			*h = holding{index: h.index, process: process}
		default:
			h.applied = append(h.applied, a.Raft().Status().Applied)
			if time.Duration(len(h.applied)-1)*sentinelPause >= s.Plan.Scenario.Latest(holdTime) {
				h.index = max(h.index, h.applied[0])
				h.applied = h.applied[1:]
			}
		}
	}
}

func (s *sentinels) addMarker() {
	leader := s.Cluster.Leader()
	if leader == "" || s.RestoresPending > 0 {
		return
	}
	name := fmt.Sprint("marker-", len(s.markers)+1)
	node := base.ExternalPrefix + "-markers"
	status, text := s.Cluster.Request(leader, http.MethodPut, "/v1/txn", fmt.Sprintf(`[
		{"KV": {"Verb": "set", "Key": %[1]q}},
		{"Node": {"Verb": "set", "Node": {"Node": %[2]q, "Address": "192.0.2.1"}}},
		{"Service": {"Verb": "set", "Node": %[2]q, "Service": {"ID": %[1]q, "Service": %[1]q}}}]`, name, node))
	var response api.TxnResponse
	if status == http.StatusOK && json.Unmarshal([]byte(text), &response) == nil && len(response.Results) > 0 {
		s.markers = append(s.markers, marker{name, response.Results[0].KV.ModifyIndex})
		time.Sleep(2 * sentinelPause) // keeps the state small
	}
}

// A markerRead is a stale read.
type markerRead struct {
	of   string
	send func(machine, marker string) readResult
}

// A readResult is the outcome of a markerRead.
type readResult struct {
	denied  bool   // the read succeeded, and says that there is no such marker
	failure string // empty if the read succeeded
	// unavailable is set if the failure is of a kind that a fault can cause: the agent does not respond, or cannot
	// serve the read now.
	unavailable bool
}

func (s *sentinels) readKey(machine, marker string) readResult {
	status, text := s.Cluster.Request(machine, http.MethodGet, "/v1/kv/"+marker+"?stale", "")
	if status == http.StatusOK || status == http.StatusNotFound {
		return readResult{denied: status == http.StatusNotFound}
	}
	return s.failedRead(status, text)
}

func (s *sentinels) readService(machine, marker string) readResult {
	status, text := s.Cluster.Request(machine, http.MethodGet, "/v1/health/service/"+marker+"?stale", "")
	if status == http.StatusOK {
		return readResult{denied: text == "[]"}
	}
	return s.failedRead(status, text)
}

func (s *sentinels) failedRead(status int, text string) readResult {
	downPolicy := status == http.StatusForbidden && s.Plan.Scenario.HasACLs()
	return readResult{
		failure:     fmt.Sprintf("status %d (%.100s)", status, text),
		unavailable: status == 0 || status >= http.StatusInternalServerError || downPolicy,
	}
}

func (s *sentinels) readName(machine, marker string) readResult {
	result := readResult{failure: "no response", unavailable: true} // unless the process lives to see one
	node := s.World.Node(machine)
	node.Do(func() {
		reply, err := exchange(context.Background(), node.Stack(), loopback, marker+".service", 1)
		switch {
		case err != nil:
			result.failure = err.Error()
		case reply.Rcode == dns.RcodeSuccess || reply.Rcode == dns.RcodeNameError:
			result = readResult{denied: len(reply.Answer) == 0}
		default:
			result = readResult{failure: dns.RcodeToString[reply.Rcode], unavailable: reply.Rcode == dns.RcodeServerFailure}
		}
	})
	return result
}

// readMarker reads the newest marker that a machine's agent may not deny.
func (s *sentinels) readMarker(machine string, read markerRead) {
	sources, involved := s.Plan.ServerNames(), s.Plan.MemberNames() // a client agent may ask any server
	if s.held[machine] != nil {
		sources = []string{machine}
		involved = sources
	}
	held := uint64(math.MaxUint64)
	for _, server := range sources {
		held = min(held, s.held[server].index)
	}
	sampled := s.World.Now() - sentinelPause
	for _, m := range slices.Backward(s.markers) {
		if m.index > held {
			continue
		}
		c := s.begin(machine)
		result := read.send(machine, m.name)
		s.checkReadFailure(c, read.of+" "+m.name, result)
		if result.denied && !s.Cluster.Affected(forgets, sampled, involved...) {
			invariant.NoFalseAbsence.Violate(s.World, "%s says that there is no %s %s, which was written at index %d; %v "+
				"had held index %d for %v", machine, read.of, m.name, m.index, sources, held, holdTime)
		}
		return
	}
}

// A localCall describes the moment at which a sentinel sends a request to its agent.
type localCall struct {
	machine  string
	at       time.Duration
	process  int  // as counted by sim.Node.Starts
	serving  bool // that process has started
	caughtUp bool // it is a server that needs no other for a stale read
}

func (s *sentinels) begin(machine string) localCall {
	c := localCall{machine: machine, at: s.World.Now(), process: s.World.Node(machine).Starts()}
	c.serving = s.Cluster.Process(machine) != nil
	if a := s.Cluster.Agent(machine); a != nil && a.Server() != nil && a.Server().Raft().CaughtUp() {
		if s.firstCaughtUp[machine].process != c.process {
			s.firstCaughtUp[machine] = c
		}
		c.caughtUp = c.at-s.firstCaughtUp[machine].at > s.Plan.Scenario.Latest(forwardedReadTime)
	}
	return c
}

// disturbed reports whether the agent was down during a call, or a fault with one of the effects has just hit it.
func (s *sentinels) disturbed(c localCall, by nemesis.Effects) bool {
	node := s.World.Node(c.machine)
	down := !c.serving || !node.Running() || s.Cluster.KeptDown(c.machine) || node.Starts() != c.process
	return down || s.Cluster.Affected(by|stopsAgent, c.at-promptLimit, c.machine)
}

// checkReadFailure requires that a fault explains the failure of a stale read.
func (s *sentinels) checkReadFailure(c localCall, what string, result readResult) {
	if result.failure == "" {
		return
	}
	// A read can also time out, at the sentinel or inside the agent.
	explained := s.disturbed(c, nemesis.DelaysTimers|nemesis.ReachesClients) || s.needsRecoveringCluster(c)
	if !explained || !result.unavailable {
		invariant.StaleReads.Violate(s.World, "a stale read of the %s at %s returned %s after %v; no fault explains that",
			what, c.machine, result.failure, (s.World.Now() - c.at).Round(time.Millisecond))
	}
}

// needsRecoveringCluster reports whether a stale read depends on other agents, at a time when the cluster may still be
// forming or recovering.
func (s *sentinels) needsRecoveringCluster(c localCall) bool {
	scenario := s.Plan.Scenario
	// With ACLs or a limit on staleness, even a server that has caught up may have to ask the leader.
	if c.caughtUp && !scenario.HasACLs() && scenario.Workload.MaxStale.Duration == 0 && scenario.Config == nil {
		return false
	}
	if scenario.Network != (spec.Network{Model: scenario.Network.Model}) || c.at < s.FaultLog().StartupTime() {
		return true // the network is always lossy or slow, or the agent may not have joined yet
	}
	if base.HasEncryptionOutages(scenario) {
		return true
	}
	recovery := max(scenario.Recovery.Write.Duration, scenario.Recovery.Members.Duration)
	return slices.ContainsFunc(s.Cluster.Nemesis.Log(), func(f nemesis.FaultRecord) bool {
		// After a change of machines or members, the majority may be gone until the faults end.
		return f.Effects.Any(^passing) || !f.Effects.Only(nemesis.SetsClock) && base.LastedUntil(f, c.at-recovery)
	})
}

// useAgent does what an application with a TTL check does, for as long as its agent's process responds.
func (s *sentinels) useAgent(machine string) {
	process := s.World.Node(machine).Starts()
	for _, r := range []struct{ method, path, body string }{
		{http.MethodPut, "service/register", `{"Name": "sentinel", "Check": {"TTL": "24h", "Status": "passing"}}`},
		{http.MethodGet, "services", ""},
		{http.MethodPut, "check/warn/service:sentinel", ""},
		{http.MethodGet, "members", ""},
		{http.MethodPut, "check/pass/service:sentinel", ""},
		{http.MethodPut, "service/deregister/sentinel", ""},
	} {
		if s.Machines.Calm || s.Cluster.Process(machine) == nil || s.World.Node(machine).Starts() != process {
			return
		}
		c, path := s.begin(machine), "/v1/agent/"+r.path
		status, text := s.Cluster.Request(machine, r.method, path, r.body)
		s.checkLocal(c, r.method+" "+path, status, text)
		if status != http.StatusOK {
			return
		}
		time.Sleep(2 * sentinelPause)
	}
}

// scrape reads an agent's metrics, as a monitoring system does. They are needed most while the cluster is in trouble.
func (s *sentinels) scrape(machine string, prometheus bool) {
	const interval = 10 * time.Second
	time.Sleep(interval)
	if s.Machines.Calm || s.Cluster.Closed() || s.Cluster.Process(machine) == nil {
		return
	}
	path := "/v1/agent/metrics"
	if prometheus {
		path += "?format=prometheus"
	}
	c := s.begin(machine)
	status, text := s.Cluster.Request(machine, http.MethodGet, path, "")
	s.checkLocal(c, "GET "+path, status, text)
}

// checkLocal checks the response to a request that needs no server. The status is 0 if there is none.
func (s *sentinels) checkLocal(c localCall, request string, status int, text string) {
	if s.Plan.Scenario.HasACLs() && s.needsRecoveringCluster(c) {
		return // the agent may wait for a server to resolve the token, and then apply the down policy
	}
	took := s.World.Now() - c.at
	limit := s.localLimit(c, request)
	slow := took > limit && base.HasTimingGuarantees(s.Plan.Scenario) && !s.disturbed(c, nemesis.DelaysTimers)
	var failed bool
	switch {
	case status == http.StatusOK:
	case status == 0: // a paused agent may find that the connection's deadline has passed, and a reset also hits loopback
		failed = !s.disturbed(c, nemesis.DeniesDescriptors|nemesis.PausesProcess|nemesis.ReachesClients)
	case status >= http.StatusInternalServerError: // the agent could not write the change to a file
		failed = !s.disturbed(c, nemesis.DeniesDescriptors)
	default:
		failed = true
	}
	if slow || failed {
		invariant.LocalRequests.Violate(s.World, "%s at %s returned status %d (%.100s) after %v, want 200 within %v",
			request, c.machine, status, text, took.Round(time.Millisecond), limit.Round(time.Millisecond))
	}
}

// localLimit returns the time within which a request that has just ended was due.
func (s *sentinels) localLimit(c localCall, request string) time.Duration {
	limit := promptLimit
	if !strings.HasPrefix(request, http.MethodPut) {
		return limit // only a change waits for the catalog
	}
	for _, at := range s.pushes[c.machine] {
		// A response that comes after a long silence does not excuse the wait for it.
		if after := at - c.at; after > 0 && after <= limit {
			limit = after + promptLimit
		}
	}
	return min(limit, pushLimit)
}

// notePush updates pushes from the agents' logs.
func (s *sentinels) notePush(e trace.Event) {
	isPush := strings.HasPrefix(e.Text, "INFO Synced ") || strings.HasPrefix(e.Text, "INFO Deregistered ")
	if e.Kind == trace.Log && isPush {
		s.pushes[e.Node] = append(s.pushes[e.Node], s.World.Now())
	}
}
