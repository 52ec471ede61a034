//go:build linux

package main

import (
	"fmt"
	"time"

	"tribune/netmodel"
)

// Plan is a cluster with one kind of link, and the number of measurements of each kind.
type Plan struct {
	Name   string
	Link   Link
	Counts map[Measurement]int
}

// Link is the connection between any two machines in one direction: a normal distribution of the
// delay, and independent losses.
type Link struct {
	Delay, Jitter time.Duration // mean and standard deviation of the delay
	Loss          float64       // probability
}

// model converts the link to netmodel.
func (l Link) model() netmodel.Link {
	return netmodel.Link{Latency: netmodel.Normal(l.Delay, l.Jitter), Loss: netmodel.Bernoulli(l.Loss)}
}

func (l Link) String() string {
	text := fmt.Sprintf("%v ± %v", l.Delay, l.Jitter)
	if l.Delay == 0 {
		text = "no delay"
	}
	return fmt.Sprintf("%s, %g %% loss", text, 100*l.Loss)
}

// Measurement is a kind of measurement.
type Measurement string

// The measurements.
const (
	// Ask is one round trip: a GET /v1/status/leader, which the leader serves without other servers.
	Ask Measurement = "ask"
	// Put is a write of a small value at the leader.
	Put Measurement = "put"
	// Get is a consistent read at the leader.
	Get Measurement = "get"
	// Bulk is a read of a large value at the leader, after an idle time.
	Bulk Measurement = "bulk"
	// Election is the time from killing the leader until another server reports itself as leader.
	Election Measurement = "election"
	// Detection is the time from killing a client agent until the catalog shows it as critical.
	Detection Measurement = "detection"

	// The times from the loss of a zone until a write succeeds, until the catalog shows none of its nodes as healthy,
	// and until no other agent lists one as alive. They are taken together, as often as a plan asks for the first.
	ZoneWriteOutage Measurement = "zone: write_outage"
	ZoneDetection   Measurement = "zone: detection"
	ZoneConvergence Measurement = "zone: gossip_convergence"
)

// phases lists the measurements other than zoneMeasurements, in order. Those of one phase alternate, so that
// changes of the machine's load affect them equally.
func phases() [][]Measurement {
	return [][]Measurement{{Ask, Put, Get}, {Bulk}, {Election}, {Detection}}
}

// Samples are the measured times in order.
type Samples map[Measurement][]time.Duration

// plans lists the plans of a calibration in order.
func plans(scale float64) []Plan {
	scaled := func(n int) int { return max(int(float64(n)*scale), 2) }
	link := Link{Delay: 5 * time.Millisecond, Jitter: time.Millisecond}
	lossy := link
	lossy.Loss = 0.02
	return []Plan{
		{"direct", Link{}, map[Measurement]int{Ask: scaled(500), Put: scaled(1000), Get: scaled(1000)}},
		{
			"delay",
			link,
			map[Measurement]int{
				Ask:       scaled(500),
				Put:       scaled(1000),
				Get:       scaled(1000),
				Bulk:      scaled(60),
				Election:  scaled(30),
				Detection: scaled(30),
			},
		},
		{"loss", lossy, map[Measurement]int{Ask: scaled(500), Put: scaled(1000), Get: scaled(1000), Bulk: scaled(60)}},
		{"zone", link, map[Measurement]int{ZoneWriteOutage: scaled(30)}},
	}
}

// node is a machine of the cluster.
type node struct {
	name    string
	address string
	server  bool
}

// prober is the name of the machine that takes the measurements. It runs no agent.
const prober = "probe"

// The prober's addresses. Packets from and to the second one are neither delayed nor lost, to
// measure the host's overhead per message.
const (
	proberAddress = "10.77.0.100"
	directAddress = "10.77.0.200"
)

const servers = 3

// nodes lists the machines with agents.
func nodes() []node {
	return []node{
		{"s1", "10.77.0.1", true}, {"s2", "10.77.0.2", true}, {"s3", "10.77.0.3", true},
		{"c1", "10.77.0.11", false}, {"c2", "10.77.0.12", false},
	}
}

// arguments returns the command line of a node's agent, the same in reality and in the simulator.
func (n node) arguments(dataDir string) []string {
	args := []string{
		"-node", n.name, "-bind", n.address, "-client", "0.0.0.0", "-data-dir", dataDir,
		"-retry-interval", "500ms", "-log-level", "info", "-hcl", "performance { raft_multiplier = 1 }",
	}
	for _, other := range nodes() {
		if other.server {
			args = append(args, "-retry-join", other.address)
		}
	}
	if n.server {
		args = append(args, "-server", "-bootstrap-expect", fmt.Sprint(servers))
	}
	return args
}
