package levels

import (
	"fmt"
	"slices"
)

// Memory is the memory of processes at the end of a run, in bytes. Only small objects count
// (sim.World.Live): buffers of connections are large, and connections are counted.
//
// The memory of a process is the part that becomes free when the process ends. It is measured for all nodes
// of a kind together: each garbage collection takes one or two hundredths of the time of the run.
type Memory struct {
	Held  map[string]uint64 `json:"held"`  // a process, on average, by kind of node
	State uint64            `json:"state"` // the replicated state, once
	World uint64            `json:"world"` // the rest, without any process
	// Members is the number of agents in the cluster. Each agent knows all of them.
	Members int `json:"members,omitempty"`
}

const (
	// ServerMemory and AgentMemory are the limits of a process besides the state.
	// In all scenarios it is 220 to 490 kB for a server, more with more streams, and 110
	// to 220 kB for a client agent, which remembers events.
	ServerMemory, AgentMemory = 1 << 20, 512 << 10
	// MemberMemory is the additional limit for each member of the cluster.
	MemberMemory = 1 << 10
	// States is the number of copies of the state that a server may hold: a complete one, and
	// parts as entries of the log and as messages.
	States = 3
)

// Weigh measures the memory, and ends all processes. drop has the caller release its copy of the servers'
// state, and live collects garbage and returns the memory in use.
func (w *Watch) Weigh(drop func(), live func() uint64) Memory {
	m := Memory{Held: map[string]uint64{}, World: live()}
	less := func() uint64 {
		before := m.World
		m.World = live()
		return before - min(before, m.World)
	}
	for _, k := range slices.Backward(w.kinds) {
		m.Members += len(k.Nodes)
		running := uint64(0)
		for _, n := range k.Nodes {
			if n.Running() {
				running++
				n.Kill()
			}
		}
		if running > 0 {
			m.Held[k.Name] = less() / running
		}
	}
	drop()
	m.State = less()
	return m
}

// Above lists the processes that hold more than allowed, if there are any.
func (m Memory) Above() string {
	for _, k := range []struct {
		name string
		peak uint64
	}{{Server, ServerMemory + States*m.State}, {Agent, AgentMemory}} {
		k.peak += uint64(m.Members) * MemberMemory
		if held := m.Held[k.name]; held > k.peak {
			return fmt.Sprintf("%s holds %d kB of memory, and may hold %d kB with a state of %d kB", One(k.name),
				held>>10, k.peak>>10, m.State>>10)
		}
	}
	return ""
}

// String lists the memory.
func (m Memory) String() string {
	return fmt.Sprintf("%d kB a server, %d kB a client agent, %d kB the state, %d kB the world", m.Held[Server]>>10,
		m.Held[Agent]>>10, m.State>>10, m.World>>10)
}
