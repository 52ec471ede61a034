package failures

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"tribune/scenarios/spec"
	"tribune/scenarios/spec/faults"
)

// A Failure is one way in which one part of a site fails.
type Failure struct {
	Name  string // such as "leader: stalled disk"
	Extra bool   // it is a mild or a repeated one, which is tried only on request
	// OfDatacenter is set if a further datacenter fails. The measure remote_outage is then about the failed part.
	OfDatacenter bool
	// EndsApplications is set if the applications die with the failed machines, so that none of them waits for a write.
	EndsApplications bool

	fault          string // its keys in a file, without its time
	needsSentinels bool
	obstacle       string // why it does not apply to the site, if so
}

// ID returns the name as one word, such as leader-stalled-disk.
func (f Failure) ID() string {
	return strings.NewReplacer(": ", "-", " ", "-", "'s", "").Replace(f.Name)
}

// A condition is a way to fail.
type condition struct {
	name, fault string
	of          component
	extra       bool
}

// A component is what a condition impairs.
type component int

const (
	machine component = iota
	disk
	link
	serverPort // a firewall closes it
	gossipPort
)

// The conditions that zones and datacenters can have too.
const (
	cutOff  = "cut off"
	noPower = "no power"
)

const fullDisk = "full disk"

// conditions lists the ways in which a machine fails. None depends on the site's timing, so that variants of a site meet
// the same failures. An interruption of 0.6 s is below each election timeout, one of 3 s below the default, and one of 8 s above it.
func conditions() []condition {
	// The intervals leave time for an election, so that the next fault finds its target.
	const (
		brief  = "for: 600ms, every: 8s, optional: true"
		longer = "for: 3s, every: 16s, optional: true"
	)
	return []condition{
		{name: "killed", fault: "kind: kill"},
		{name: noPower, fault: "kind: power"},
		{name: "frozen", fault: "kind: pause"},
		{name: cutOff, fault: "kind: partition, shape: isolate", of: link},
		{name: "slow disk", fault: "kind: disk-slow, by: 3s", of: disk},
		{name: "stalled disk", fault: "kind: disk-stall", of: disk},
		{name: fullDisk, fault: "kind: disk-full", of: disk},
		{name: "closed port", fault: "kind: reject, port: server", of: serverPort},
		{name: "wrong MTU", fault: "kind: gray, size: 400", of: link},
		{name: "lossy link", fault: "kind: loss, rate: 30%", of: link},
		{name: "slow link", fault: "kind: slow-link, by: 1s", of: link},
		{name: "flapping link", fault: "kind: flap, by: 8s, period: 11s", of: link},

		{name: "crashes 0.6s", fault: "kind: kill, " + brief, extra: true},
		{name: "crashes 3s", fault: "kind: kill, " + longer, extra: true},
		{name: "freezes 0.6s", fault: "kind: pause, " + brief, extra: true},
		{name: "freezes 3s", fault: "kind: pause, " + longer, extra: true},
		{name: "link flaps 0.6s", fault: "kind: flap, by: 600ms, period: 3600ms", of: link, extra: true},
		{name: "link flaps 3s", fault: "kind: flap, by: 3s, period: 6s", of: link, extra: true},
		{name: "syncs 100ms", fault: "kind: disk-slow, by: 100ms", of: disk, extra: true},
		{name: "no UDP gossip", fault: "kind: partition, port: serf_lan, protocol: udp", of: gossipPort, extra: true},
		{name: "link loses 5%", fault: "kind: loss, rate: 5%", of: link, extra: true},
		{name: "link adds 150ms", fault: "kind: slow-link, by: 150ms", of: link, extra: true},
		{name: "link 256kbit", fault: "kind: throttle, bandwidth: 256kbit", of: link, extra: true},
		{name: "link 32kbit", fault: "kind: throttle, bandwidth: 32kbit", of: link, extra: true},
	}
}

// A part is a machine, a zone or a datacenter.
type part struct {
	name, target string
	obstacle     string // why the site has no such part, if so
}

const (
	follower = "follower"
	agent    = "a1" // the same one each time that a fault is repeated
)

func machinesOf(s spec.Scenario) []part {
	return []part{
		{"leader", faults.Leader, ""},
		{follower, follower, reasonIf(s.Topology.Servers == 1, "followers, since the site has one server")},
		{"client agent", agent, reasonIf(s.Topology.Agents == 0, "client agents, since the site has none")},
	}
}

// placesOf lists the zones and the further datacenters.
func placesOf(s spec.Scenario) []part {
	var places []part
	zones := s.ZoneNames()
	withServers := 0
	for _, zone := range zones {
		places = append(places, part{"zone " + zone, zone, reasonIf(len(zones) == 1, "the zone, since it is the whole site")})
		if len(s.InZone(zone, s.ServersOf(0))) > 0 {
			withServers++
		}
	}
	places = append(places, part{"leader's zone", faults.LeaderZone, cmp.Or(
		reasonIf(len(zones) == 0, "zones, since the site has none"),
		reasonIf(withServers == 1, "the leader's zone, since all servers are in one zone"),
	)})
	for dc := 1; dc < len(s.Datacenters); dc++ {
		name := spec.DatacenterName(dc)
		places = append(places, part{"datacenter " + name, name, ""})
	}
	return places
}

func reasonIf(applies bool, reason string) string {
	if applies {
		return reason
	}
	return ""
}

// list returns all failures, also those that do not apply to the site.
func list(s spec.Scenario) []Failure {
	var all []Failure
	isAlone := s.Topology.Servers+s.Topology.Agents == 1
	for _, p := range machinesOf(s) {
		for _, c := range conditions() {
			f := c.at(p)
			isOfNetwork := c.of != machine && c.of != disk
			f.obstacle = cmp.Or(f.obstacle,
				reasonIf(isOfNetwork && isAlone, "links and ports, since the site has one machine"),
				reasonIf(c.name == fullDisk && p.target == agent, "a client agent's full disk, which no request needs"))
			all = append(all, f)
		}
	}
	for _, p := range placesOf(s) {
		for _, c := range conditions() {
			if c.name == cutOff || c.name == noPower {
				f := c.at(p)
				f.OfDatacenter = p.target != faults.LeaderZone && !slices.Contains(s.ZoneNames(), p.target)
				all = append(all, f)
			}
		}
	}
	return all
}

// at returns the failure in which a part has the condition.
func (c condition) at(p part) Failure {
	fault := c.fault
	if c.of == serverPort || c.of == gossipPort {
		// The firewall stops the direction in which requests travel, so that the leader's heartbeats go on.
		direction := "outbound"
		if p.target == faults.Leader {
			direction = "inbound"
		}
		fault += ", connections: " + direction
	}
	return Failure{
		Name:     p.name + ": " + c.name,
		Extra:    c.extra,
		fault:    fmt.Sprintf("%s, target: %s", fault, asWord(p.target)),
		obstacle: p.obstacle,

		EndsApplications: c.name == noPower,
		// A client agent uses its disk when a registration changes, which sentinels see to.
		needsSentinels: c.of == disk && p.target == agent,
	}
}

// asWord quotes the name of a zone, unless YAML is sure to read it as text.
func asWord(name string) string {
	isPlain := strings.Trim(name, "abcdefghijklmnopqrstuvwxyz") == "" && name != "null"
	if isPlain || name == agent || name == faults.LeaderZone {
		return name
	}
	return `"` + name + `"`
}
