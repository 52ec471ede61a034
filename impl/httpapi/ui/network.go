package ui

import (
	"cmp"
	"context"
	"math"
	"net/url"
	"slices"
	"strings"
	"time"

	"tribune/impl/api"
	"tribune/impl/api/names"
	"tribune/impl/fsm/coordinate"
	"tribune/internal/quantile"
)

// The map is a polar plot. A dot's distance from the centre is the estimated round trip time from the origin
// node, which no flat projection of the coordinates would preserve. Dots are ordered around the centre by the
// direction of their coordinates from the origin, so that nearby nodes appear together.
const (
	mapRadius   = 200
	maxDots     = 300 // a larger cluster is sampled
	maxLabelled = 24
)

// network is the content of the page of round trip times.
type network struct {
	Origin           string
	OriginFailed     bool
	Known, Alive     int           // numbers of peers
	Min, Median, Max time.Duration // of the peers that are alive
	Rings            []ring
	Dots             []dot
	Peers            list[peer]
}

type peer struct {
	Node      string
	RTT       time.Duration
	Failed    bool // gossip has lost the node; its last coordinate stays in the catalog
	direction float64
}

type ring struct {
	Radius int
	RTT    time.Duration
}

type dot struct {
	peer
	X, Y           int
	LabelX, LabelY int // evenly spaced on the rim, to keep labels apart
	Labelled       bool
}

func networkPage(ctx context.Context, v *visit) (view, error) {
	var all []api.NodeCoordinate
	collect := eachItem(func(c api.NodeCoordinate) { all = append(all, c) }) // the median needs all of them
	if err := v.get(ctx, "/v1/coordinate/nodes", nil, collect); err != nil {
		return view{}, err
	}
	failed, err := v.failedNodes(ctx)
	if err != nil {
		return view{}, err
	}
	n := network{Origin: v.pathValue("node")}
	name := cmp.Or(n.Origin, v.Config.Node)
	originIndex := slices.IndexFunc(all, func(c api.NodeCoordinate) bool { return names.Equal(c.Node, name) })
	if originIndex < 0 && n.Origin == "" && len(all) > 0 {
		originIndex = 0
	}
	if originIndex >= 0 {
		n.Origin = all[originIndex].Node
		n.OriginFailed = failed[strings.ToLower(n.Origin)]
		peers := peersOf(all[originIndex], all, failed)
		n.Peers = searchList(v, peers, rowsPerPage, func(p peer) []string { return []string{p.Node} })
		n.summarize(peers)
		n.layOut(peers)
	}
	return view{template: "network", Title: "Network", SearchScope: "nodes", Data: n}, nil
}

// failedNodes returns the names, in lower case, of the nodes whose gossip check fails.
func (v *visit) failedNodes(ctx context.Context) (map[string]bool, error) {
	failed := map[string]bool{}
	query := url.Values{"filter": {"CheckID == " + api.SerfCheckID}}
	err := v.get(ctx, "/v1/health/state/critical", query, eachItem(func(c api.HealthCheck) {
		failed[strings.ToLower(c.Node)] = true
	}))
	return failed, ignoreDenied(err)
}

// peersOf returns the other nodes whose distance from origin is known, the nearest first and the failed ones last.
func peersOf(origin api.NodeCoordinate, all []api.NodeCoordinate, failed map[string]bool) []peer {
	var peers []peer
	for i, c := range all {
		p := peer{Node: c.Node, RTT: coordinate.Distance([]api.NodeCoordinate{origin}, all[i:i+1])}
		if c.Node == origin.Node || p.RTT == coordinate.Unknown {
			continue
		}
		p.Failed = failed[strings.ToLower(c.Node)]
		if from, to := origin.Coord.Vec, c.Coord.Vec; len(from) >= 2 && len(to) >= 2 {
			p.direction = math.Atan2(to[1]-from[1], to[0]-from[0])
		}
		peers = append(peers, p)
	}
	slices.SortStableFunc(peers, func(a, b peer) int {
		return cmp.Or(falseFirst(a.Failed, b.Failed), cmp.Compare(a.RTT, b.RTT))
	})
	return peers
}

// summarize computes the figures above the map. peers must be in the order of peersOf.
func (n *network) summarize(peers []peer) {
	var alive []time.Duration
	for _, p := range peers {
		if !p.Failed {
			alive = append(alive, p.RTT)
		}
	}
	n.Known = len(peers)
	n.Alive = len(alive)
	if n.Alive == 0 {
		return
	}
	n.Min = alive[0]
	n.Median = quantile.Median(alive)
	n.Max = alive[n.Alive-1]
}

// layOut computes the rings and dots of the map.
func (n *network) layOut(peers []peer) {
	if len(peers) == 0 {
		return
	}
	peers = slices.SortedStableFunc(slices.Values(peers), func(a, b peer) int { return cmp.Compare(a.RTT, b.RTT) })
	const rings = 4
	step := roundUp(peers[len(peers)-1].RTT / rings)
	for i := 1; i <= rings; i++ {
		n.Rings = append(n.Rings, ring{mapRadius * i / rings, step * time.Duration(i)})
	}
	for i := len(peers) - 1; i >= 0; i -= (len(peers) + maxDots - 1) / maxDots {
		n.Dots = append(n.Dots, dot{peer: peers[i], Labelled: len(peers) <= maxLabelled})
	}
	slices.SortStableFunc(n.Dots, func(a, b dot) int { return cmp.Compare(a.direction, b.direction) })
	for i := range n.Dots {
		d := &n.Dots[i]
		// Angle 0 (straight up) is left free for the labels of the rings.
		sin, cos := math.Sincos(2 * math.Pi * float64(i+1) / float64(len(n.Dots)+1))
		radius := mapRadius * float64(d.RTT) / (rings * float64(step))
		d.X, d.Y = int(radius*sin), int(-radius*cos)
		d.LabelX, d.LabelY = int((mapRadius+12)*sin), int(-(mapRadius+12)*cos)
	}
}

// roundUp rounds d up for use as a scale step, to one significant digit and at least 10µs.
func roundUp(d time.Duration) time.Duration {
	unit := 10 * time.Microsecond
	for d/unit >= 10 {
		unit *= 10
	}
	return max((d+unit-1)/unit, 1) * unit
}
