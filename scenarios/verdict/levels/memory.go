package levels

import (
	"fmt"
	"slices"
)

// Memory is the memory of processes at the end of a run, in bytes. Only small objects count
// (sim.World.Live). Large ones include connection buffers, which Level.Streams covers.
//
// The memory of a process is the part that becomes free when the process ends. It is measured for all nodes
// of a kind together, because each garbage collection takes 1 to 2% of the run's real time.
type Memory struct {
	Held  map[string]uint64 `json:"held"`  // mean memory of a process, by kind of node
	State uint64            `json:"state"` // one copy of the replicated state
	World uint64            `json:"world"` // what remains without the agents and that copy
	// Members is the number of agents in all datacenters, including servers.
	Members int `json:"members,omitempty"`
	// AgentStreams is the mean number of TCP streams that a client agent had open, rounded down.
	AgentStreams uint64 `json:"agent_streams,omitempty"`
	// Servers is the number of servers. A client agent needs at most one stream to each.
	Servers uint64 `json:"servers,omitempty"`
	// ValueSize is the size to which clients have padded their values, or 0.
	ValueSize uint64 `json:"value_size,omitempty"`
	// AfterTour is set if the run has ended with a tour, whose objects are not part of State.
	AfterTour bool `json:"after_tour,omitempty"`
}

const (
	// ServerMemory and AgentMemory are the limits of a process, excluding the replicated state.
	// In the scenarios and 120 storms, a server used up to 600 KiB more than States allows, and a client agent,
	// which remembers events, 110 to 370 KiB.
	ServerMemory, AgentMemory = 1 << 20, 512 << 10
	// MemberMemory is the additional limit for each member of the cluster.
	MemberMemory = 1 << 10
	// StreamMemory is a client agent's additional limit for each open stream. A gRPC connection over TLS takes 21 KiB
	// at first, and 37 KiB after minutes of use, which fill its buffers and HTTP/2's tables of headers. At most one stream
	// for each server counts, so that leaked ones do not raise the limit.
	StreamMemory = 40 << 10
	// States is a server's allowance as a multiple of the state's size. Besides the state itself, a server holds
	// parts of it in log entries and in messages.
	States = 3
	// cachedEntries is the number of entries in a server's cache of the raft log. Each may hold an overwritten value.
	cachedEntries = 512
	// tourServerMemory and tourAgentMemory are the additional limits after a tour, which leaves checks, events, certificates
	// and full caches. With one chore, it added 20 to 320 KiB to a server, and 90 to 150 KiB to a client agent.
	tourServerMemory, tourAgentMemory = 384 << 10, 192 << 10
)

// MeasureMemory kills the nodes of w, and measures the memory that this frees. dropState releases the caller's copy of
// the servers' state, and liveBytes collects garbage and returns the memory in use.
func (w *Watch) MeasureMemory(dropState func(), liveBytes func() uint64) Memory {
	m := Memory{Held: map[string]uint64{}, World: liveBytes()}
	freed := func() uint64 {
		before := m.World
		m.World = liveBytes()
		return before - min(before, m.World)
	}
	for _, k := range slices.Backward(w.kinds) {
		m.Members += len(k.Nodes)
		if k.Name == Server {
			m.Servers = uint64(len(k.Nodes))
		}
		var running, streams uint64
		for _, n := range k.Nodes {
			if n.Running() {
				running++
				streams += uint64(n.Stack().Streams())
				n.Kill()
			}
		}
		if running == 0 {
			continue
		}
		m.Held[k.Name] = freed() / running
		if k.Name == Agent {
			m.AgentStreams = streams / running
		}
	}
	dropState()
	m.State = freed()
	return m
}

// Above describes the first kind of process that exceeds its limit, or returns "".
func (m Memory) Above() string {
	for _, k := range []struct {
		name        string
		limit, tour uint64
	}{
		{Server, ServerMemory + States*m.State + cachedEntries*m.ValueSize, tourServerMemory},
		{Agent, AgentMemory + StreamMemory*min(m.AgentStreams, m.Servers), tourAgentMemory},
	} {
		k.limit += uint64(m.Members) * MemberMemory
		if m.AfterTour {
			k.limit += k.tour
		}
		if held := m.Held[k.name]; held > k.limit {
			return fmt.Sprintf("%s uses %d KiB of memory on average; the limit is %d KiB (replicated state: %d KiB)",
				DescribeKind(k.name), held>>10, k.limit>>10, m.State>>10)
		}
	}
	return ""
}

// String lists the measured sizes.
func (m Memory) String() string {
	return fmt.Sprintf("%d KiB per server, %d KiB per client agent, %d KiB of state, %d KiB for the whole simulation",
		m.Held[Server]>>10, m.Held[Agent]>>10, m.State>>10, m.World>>10)
}
