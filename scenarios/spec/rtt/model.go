package rtt

import (
	"math/rand/v2"
	"time"

	"tribune/netmodel"
)

// The part of a one-way latency that varies, as much as in netmodel.LAN. The rest is distance, and constant.
const (
	queueing = 250 * time.Microsecond
	sigma    = 0.4
)

// Model is a network in which the median latency between two zones is half of their round-trip time.
type Model struct {
	netmodel.Model // loss and bandwidth; also the latency of the links that Matrix lacks
	Matrix         Matrix
	ZoneOf         func(host string) string
}

// Link implements netmodel.Model.
func (m Model) Link(from, to string) netmodel.Link {
	link := m.Model.Link(from, to)
	oneWay := m.Matrix.Between(m.ZoneOf(from), m.ZoneOf(to)) / 2
	if oneWay == 0 {
		return link
	}
	distance := max(oneWay-queueing, 0)
	varying := netmodel.LogNormal(oneWay-distance, sigma)
	link.Latency = netmodel.DistFunc(func(r *rand.Rand) time.Duration { return distance + varying.Draw(r) })
	return link
}
