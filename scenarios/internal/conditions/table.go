package main

import (
	"fmt"
	"time"
)

// A condition is a way in which an agent is degraded but not dead. Its two strengths are the keys of a fault.
type condition struct {
	name   string
	mild   string // below the agent's timeouts
	severe string // above them
}

// conditions returns the conditions for raft's election timeout. Interruptions are measured by that timeout. Delays and
// losses are not, since they also meet timeouts that no setting changes, such as those of gossip and of forwarding.
func conditions(timeout time.Duration) []condition {
	short := timeout * 3 / 5
	long := timeout * 8 / 5
	period := 2*timeout + 6*time.Second // leaves time for an election, so that the next fault finds its target
	flap := func(down time.Duration) string {
		return fmt.Sprintf("kind: flap, by: %v, period: %v", down, down+3*time.Second)
	}
	repeated := func(kind string, length time.Duration) string {
		return fmt.Sprintf("kind: %s, for: %v, every: %v, optional: true", kind, length, period)
	}
	return []condition{
		{"far", "kind: slow-link, by: 150ms", "kind: slow-link, by: 1s"},
		{"lossy", "kind: loss, rate: 5%", "kind: loss, rate: 30%"},
		{"narrow", "kind: throttle, bandwidth: 256kbit", "kind: throttle, bandwidth: 32kbit"},
		{"flapping", flap(short), flap(long)},
		{"stuttering", repeated("pause", short), repeated("pause", long)},
		{"slow-disk", "kind: disk-slow, by: 100ms", "kind: disk-slow, by: 2s"},
		{"crashing", repeated("kill", short), repeated("kill", long)},
	}
}

// A cell is one scenario of the table.
type cell struct {
	condition, strength, fault string
	target                     string
	multiplier                 int
}

func cells() []cell {
	var all []cell
	for _, multiplier := range []int{1, 5} {
		for _, c := range conditions(time.Duration(multiplier) * time.Second) {
			for _, target := range []string{"leader", "follower", "agent"} {
				all = append(all, cell{c.name, "mild", c.mild, target, multiplier}, cell{c.name, "severe", c.severe, target, multiplier})
			}
		}
	}
	return all
}

func (c cell) name() string {
	return fmt.Sprintf("%s-%s-%s-%d", c.condition, c.strength, c.target, c.multiplier)
}

// scenario returns the text of the cell's file. It is a site whose servers have a zone of their own. So an application
// runs on every machine, and those at servers are measured apart from those at client agents.
func (c cell) scenario() string {
	const text = `topology:
  servers: 3
  agents: 2
  clients: 1
  zones: [{name: server-zone, servers: 3, agents: 0}, {name: agent-zone, servers: 0, agents: 2}]
agent: {raft_multiplier: %d}
disk: {sync: 1ms}
applications: {session_ttl: 15s, lock_delay: 1s, check_interval: 5s}
workload: {rate: 2, reads: default, timeout: 10s, watchers: 1, sentinels: %t}
checks: {progress: holds}
recovery: {brief: true}
duration: %v
faults: [{%s, target: %s, at: %v}]
`
	const faultTime = 30 * time.Second
	start := time.Duration(4+2*c.multiplier) * time.Second // the first election takes up to two timeouts
	target := c.target
	if target == "agent" {
		target = "a1" // the same one each time
	}
	// A client agent syncs only when a registration changes, which sentinels see to.
	needsSentinels := c.condition == "slow-disk" && c.target == "agent"
	return fmt.Sprintf(text, c.multiplier, needsSentinels, start+faultTime, c.fault, target, start)
}
