package netmodel

import (
	"math/rand/v2"
	"slices"
	"time"
)

// Regions lists the regions of the matrix, sorted by name.
func (m *Matrix) Regions() []string { return slices.Clone(m.regions) }

// RoundTrip returns the average round-trip time between two regions.
func (m *Matrix) RoundTrip(a, b string) time.Duration {
	return (m.pairStats(a, b).average + m.pairStats(b, a).average) / 2
}

func (m *Matrix) pairStats(from, to string) rttStats {
	if p, ok := m.pairs[[2]string{from, to}]; ok {
		return p
	}
	return m.pairs[[2]string{to, from}]
}

// regionLink returns the link between two regions. Its latency is half of a normally distributed round trip
// with the measured average and deviation, and at least half of the shortest measured one.
func (m *Matrix) regionLink(from, to string) Link {
	p := m.pairStats(from, to)
	return Link{Bandwidth: 1e9, Latency: DistFunc(func(r *rand.Rand) time.Duration {
		d := p.average + time.Duration(r.NormFloat64()*float64(p.deviation))
		return max(d, p.shortest) / 2
	})}
}

// Sites is a model of several sites, such as datacenters, each in a region of a matrix.
type Sites struct {
	Model                         // the model of links within a site
	Matrix  *Matrix               // the model of links between sites
	Regions []string              // the region of each site
	SiteOf  func(host string) int // index into Regions
}

// Link implements Model.
func (s Sites) Link(from, to string) Link {
	a, b := s.SiteOf(from), s.SiteOf(to)
	if a == b {
		return s.Model.Link(from, to)
	}
	return s.Matrix.regionLink(s.Regions[a], s.Regions[b])
}
