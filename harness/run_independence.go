package harness

import (
	"net/netip"
	"regexp"
	"slices"

	"tribune/sim"
	"tribune/sim/exercise"
)

// The values of generateKeyValue and of the test that simctl new writes, such as client1-5: as they are, and in base64, as
// JSON has bytes. They are two expressions, since only one with a fixed prefix is fast.
var (
	plainValue  = regexp.MustCompile(`client\d+-\d+`)
	base64Value = regexp.MustCompile(`Y2xpZW50[MNO][CSiy]0`)
)

// observeIndependence fails the run if Independent nodes send the clients' values to each other: the test would pass whatever
// they do to each other's data. Other messages may be mere pings, and cause only a caveat.
func (r *run) observeIndependence() {
	serving := r.system.serving()
	if !r.system.isolated || len(r.system.Agree) > 0 || len(serving) < 2 {
		return
	}
	const uncompared = ", but with Consistency Independent no client compares them: %s sends data to %s; %s"
	advice := "for replicas, use Linearizable, Durable or Eventual"
	if !r.system.separatesKeys {
		advice = "for replicas, set Agree, or use a Workload with Linearizable, Durable or Eventual"
	}
	var copies bool
	r.world.ObserveSends(func(from *sim.Node, to netip.AddrPort, data []byte) {
		if copies || !slices.Contains(serving, from.Name()) {
			return
		}
		i := slices.IndexFunc(serving, func(name string) bool {
			return name != from.Name() && slices.Contains(r.world.Node(name).Addrs(), to.Addr().Unmap())
		})
		switch {
		case i < 0: // to no other serving node
		case plainValue.Match(data) || base64Value.Match(data):
			r.result.NodesTalk, copies = true, true
			r.addGap(exercise.Failure, "the nodes pass values on"+uncompared, from.Name(), serving[i], advice)
		case !r.result.NodesTalk:
			r.result.NodesTalk = true
			r.addCaveat("the nodes talk to each other"+uncompared, from.Name(), serving[i], advice)
		}
	})
}
