package main

import (
	"fmt"
	"time"
)

const (
	// faultTime is how long a condition lasts.
	faultTime = 30 * time.Second
	// noticeTime is how long gossip may need to notice that a member has failed.
	noticeTime = 12 * time.Second
	// lost is the condition that lasts for lostTime instead. That is enough for gossip to notice it, and then for a session to
	// expire, which takes twice its TTL.
	lost     = "lost"
	lostTime = 45 * time.Second
	// firewall is the condition whose direction depends on its target.
	firewall = "firewall"
	// defaultMultiplier is the agent's own raft multiplier.
	defaultMultiplier = 5
)

// A condition is a way in which an agent is degraded or lost. Its two strengths are the keys of a fault.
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
	lasting := func(kind string) string { return fmt.Sprintf("kind: %s, for: %v", kind, lostTime) }
	return []condition{
		{"far", "kind: slow-link, by: 150ms", "kind: slow-link, by: 1s"},
		{"lossy", "kind: loss, rate: 5%", "kind: loss, rate: 30%"},
		{"narrow", "kind: throttle, bandwidth: 256kbit", "kind: throttle, bandwidth: 32kbit"},
		{"flapping", flap(short), flap(long)},
		{"stuttering", repeated("pause", short), repeated("pause", long)},
		{"slow-disk", "kind: disk-slow, by: 100ms", "kind: disk-slow, by: 2s"},
		{"crashing", repeated("kill", short), repeated("kill", long)},
		{lost, lasting("kill"), lasting("power")},
		{firewall, "kind: partition, port: serf_lan, protocol: udp", "kind: reject, port: server"},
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
	for _, multiplier := range []int{1, defaultMultiplier} {
		for _, c := range conditions(time.Duration(multiplier) * time.Second) {
			hasOneTiming := c.name == lost || c.name == firewall
			if hasOneTiming && multiplier != defaultMultiplier {
				continue // the multiplier matters only for an election, which crashing has too
			}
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
//
// All that an application uses changes during the condition, or no measure would show that it has stopped working: the only key
// is the watched one, sessions need renewals, and a service fails and recovers.
func (c cell) scenario() string {
	const text = `topology:
  servers: 3
  agents: 2
  clients: 1
  zones: [{name: server-zone, servers: 3, agents: 0}, {name: agent-zone, servers: 0, agents: 2}]
%s
disk: {sync: 1ms}
applications: {session_ttl: 15s, lock_delay: 1s, check_interval: 2s}
workload: {rate: 2, keys: 1, reads: default, timeout: 10s, watchers: 1, sentinels: %t}
checks: {progress: holds}
recovery: {brief: true}
duration: %v
faults:
  - {%s, target: %s, at: %v}
  - {kind: service-down, target: a2, at: %v, for: %v}
`
	start := time.Duration(4+2*c.multiplier) * time.Second // the first election takes up to two timeouts
	end := start + faultTime
	if c.condition == lost {
		end = start + lostTime
	}
	const reportTime = 6 * time.Second // for the service's recovery to reach DNS
	serviceDown := start + noticeTime
	serviceUp := end - reportTime
	target := c.target
	if target == "agent" {
		target = "a1" // the same one each time
	}
	// A client agent syncs only when a registration changes, which sentinels see to.
	needsSentinels := c.condition == "slow-disk" && c.target == "agent"
	return fmt.Sprintf(text, c.timing(), needsSentinels, end, c.fault+c.direction(), target, start, serviceDown, serviceUp-serviceDown)
}

// direction returns the key that limits a firewall to the direction in which requests travel, so that heartbeats go on.
func (c cell) direction() string {
	switch {
	case c.condition != firewall:
		return ""
	case c.target == "leader":
		return ", connections: inbound"
	}
	return ", connections: outbound"
}

// timing returns the line of the file that chooses the raft multiplier. The default is left to each release, so that a change
// of it shows.
func (c cell) timing() string {
	if c.multiplier == defaultMultiplier {
		return "config: {all: {retry_interval: 2s}}" // the interval of scenarios without config
	}
	return fmt.Sprintf("agent: {raft_multiplier: %d}", c.multiplier)
}
