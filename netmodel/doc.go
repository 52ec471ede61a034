// Package netmodel provides pure models of networks: distributions of latency, loss processes, and
// matrices of measured round-trip times. A model uses only the random generator that it is given. It
// depends neither on the agent nor on the simulator, and uses no clock.
package netmodel

import "time"

// A Link is one direction between two hosts.
type Link struct {
	// Latency of a packet, one way.
	Latency Dist
	// Loss of packets; nil is none.
	Loss Loss
	// Bandwidth in bits per second; 0 is unlimited.
	Bandwidth int64
}

// Model is a network model for hosts with names.
type Model interface {
	// Name returns the model's name.
	Name() string
	// Link returns the link from one host to another.
	Link(from, to string) Link
}

// Uniform is a model in which all links are the same.
type Uniform struct {
	Called string // the model's name
	Each   Link   // the link between any two hosts
}

// Name implements Model.
func (u Uniform) Name() string { return u.Called }

// Link implements Model.
func (u Uniform) Link(string, string) Link { return u.Each }

// Altered is a model that applies a function to the links of another.
type Altered struct {
	Model
	Change func(Link) Link
}

// Link implements Model.
func (a Altered) Link(from, to string) Link { return a.Change(a.Model.Link(from, to)) }

// LAN is a datacenter's network: the median one-way latency is 0.25 ms,
// and it is more than 0.86 ms for one packet in a thousand.
func LAN() Model {
	return Uniform{"lan", Link{Latency: LogNormal(250*time.Microsecond, 0.4), Bandwidth: 10e9}}
}

// WAN is a network between datacenters on one continent: the median one-way latency is 40 ms,
// and one packet in a thousand is lost.
func WAN() Model {
	return Uniform{"wan", Link{Latency: LogNormal(40*time.Millisecond, 0.15), Loss: Bernoulli(0.001), Bandwidth: 1e9}}
}
