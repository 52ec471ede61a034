package workload

import (
	"context"
	"encoding/json"
	"fmt"
	"math"
	"net/http"
	"slices"
	"time"

	"github.com/hashicorp/consul/api"

	"tribune/scenarios/internal/invariant"
	"tribune/scenarios/spec"
	"tribune/scenarios/workload/internal/base"
	"tribune/sim"
	"tribune/sim/nemesis"
)

const (
	sentinelPause     = time.Second     // between the steps of each loop
	maxSentinelAgents = 12              // client agents with a sentinel
	holdTime          = 5 * time.Second // after it, a server may no longer deny an entry

	// promptLimit bounds a request that needs no server. Before an agent responds, it pushes the change to the catalog.
	// It stops waiting for that push when the servers have been silent for 1 s, or after 10 s if they keep responding.
	promptLimit = 3 * time.Second

	// forgets are the effects after which a machine need not know what it held.
	forgets = nemesis.LosesDisk | nemesis.ChangesRole
)

// sentinels is the workload of applications on the machines of agents, which rely on their agent while the servers are
// away. They read markers, and send requests that need no server.
type sentinels struct {
	*base.Env
	base.NoResults
	markers []marker
	held    map[string]*holding // by server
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
	s := &sentinels{Env: env, held: map[string]*holding{}}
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
	s.repeat(s.sample)
	s.repeat(s.addMarker)
	members := s.Plan.MemberNames()
	for _, machine := range members[:min(len(members), len(s.held)+maxSentinelAgents)] {
		r := s.World.Stream("sentinel " + machine)
		reads := []markerRead{{"key", s.deniesKey}, {"service", s.deniesService}, {"DNS name", s.deniesName}}
		s.repeat(func() { s.readMarker(machine, reads[r.IntN(len(reads))]) })
		s.repeat(func() { s.useAgent(machine) })
	}
	return nil
}

// repeat calls step in the background, with pauses, until the fault phase ends.
func (s *sentinels) repeat(step func()) {
	s.World.Go(func() {
		for !s.Machines.Calm && !s.Closed() {
			step()
			time.Sleep(sentinelPause)
		}
	})
}

// sample updates what the servers hold. Time in which a server cannot write to its disk does not count.
func (s *sentinels) sample() {
	previous := s.World.Now() - sentinelPause
	for _, server := range s.Plan.ServerNames() {
		h, a := s.held[server], s.Process(server)
		process := s.World.Node(server).Starts()
		switch {
		case s.Affected(forgets, previous, server):
			*h = holding{}
		case a == nil || process != h.process || s.Affected(nemesis.DelaysTimers|nemesis.ShutsDown, previous, server):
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
	leader := s.Leader()
	if leader == "" {
		return
	}
	name := fmt.Sprint("marker-", len(s.markers)+1)
	node := base.ExternalPrefix + "-markers"
	status, text := s.Request(leader, http.MethodPut, "/v1/txn", fmt.Sprintf(`[
		{"KV": {"Verb": "set", "Key": %[1]q}},
		{"Node": {"Verb": "set", "Node": {"Node": %[2]q, "Address": "192.0.2.1"}}},
		{"Service": {"Verb": "set", "Node": %[2]q, "Service": {"ID": %[1]q, "Service": %[1]q}}}]`, name, node))
	var response api.TxnResponse
	if status == http.StatusOK && json.Unmarshal([]byte(text), &response) == nil && len(response.Results) > 0 {
		s.markers = append(s.markers, marker{name, response.Results[0].KV.ModifyIndex})
		time.Sleep(2 * sentinelPause) // keeps the state small
	}
}

// A markerRead is a stale read. denies reports whether it succeeds, and says that there is no such marker.
type markerRead struct {
	of     string
	denies func(machine, marker string) bool
}

func (s *sentinels) deniesKey(machine, marker string) bool {
	status, _ := s.Request(machine, http.MethodGet, "/v1/kv/"+marker+"?stale", "")
	return status == http.StatusNotFound
}

func (s *sentinels) deniesService(machine, marker string) bool {
	status, text := s.Request(machine, http.MethodGet, "/v1/health/service/"+marker+"?stale", "")
	return status == http.StatusOK && text == "[]"
}

func (s *sentinels) deniesName(machine, marker string) (denied bool) {
	node := s.World.Node(machine)
	node.Do(func() {
		found, err := lookup(context.Background(), node.Stack(), loopback, marker+".service", 1)
		denied = err == nil && len(found) == 0
	})
	return denied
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
		if read.denies(machine, m.name) && !s.Affected(forgets, sampled, involved...) {
			invariant.NoFalseAbsence.Violate(s.World, "%s says that there is no %s %s, which was written at index %d; %v "+
				"had held index %d for %v", machine, read.of, m.name, m.index, sources, held, holdTime)
		}
		return
	}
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
		if s.Machines.Calm || s.Process(machine) == nil || s.World.Node(machine).Starts() != process {
			return
		}
		call, path := s.World.Now(), "/v1/agent/"+r.path
		status, text := s.Request(machine, r.method, path, r.body)
		s.checkLocal(machine, r.method+" "+path, call, status, text)
		if status != http.StatusOK {
			return
		}
		time.Sleep(2 * sentinelPause)
	}
}

// checkLocal checks the response to a request that needs no server. The status is 0 if the agent's process has ended.
func (s *sentinels) checkLocal(machine, request string, call time.Duration, status int, text string) {
	const excuses = nemesis.DelaysTimers | nemesis.ShutsDown
	took := s.World.Now() - call
	slow := took > promptLimit && base.HasTimingGuarantees(s.Plan.Scenario)
	failed := status != 0 && status != http.StatusOK
	if (slow || failed) && !s.Affected(excuses, call-promptLimit, machine) {
		invariant.LocalRequests.Violate(s.World, "%s at %s returned status %d (%.100s) after %v, want 200 within %v",
			request, machine, status, text, took.Round(time.Millisecond), promptLimit)
	}
}
