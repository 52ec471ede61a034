package server

import (
	"context"
	"time"

	"tribune/impl/rpc"
)

// This file tests whether the link to a successor can carry stale reads.

const (
	// linkProbes is how many probes in a row a steady link carries in time. A lossy one may carry a few by luck.
	linkProbes = 10
	// linkProbeInterval spreads them over a second, since a link that flaps is steady for a moment.
	linkProbeInterval = 100 * time.Millisecond
	// maxJitter is how much longer than a round trip each of those may take. TCP's timeout for a lost packet is 0.2 s.
	maxJitter = 150 * time.Millisecond
	// jumboPackets is how many ordinary packets it takes to fill a jumbo frame, which has about 9 kB.
	jumboPackets = 7
)

// hasSteadyLink reports whether the link to a server carries full packets without loss, in about the given round trip.
func (s *Server) hasSteadyLink(address string, roundTrip time.Duration) bool {
	for range linkProbes {
		if !s.linkCarries(address, 1, roundTrip) {
			return false
		}
		if !sleep(s.ctx, linkProbeInterval) {
			return false
		}
	}
	// Where the machines send jumbo frames, a wrong MTU may pass every ordinary packet. This probe must be the last: the
	// first records of a TLS connection are small, and a link that has failed the others should not bear it.
	return s.linkCarries(address, jumboPackets, roundTrip)
}

// linkCarries reports whether a probe with the size of that many ordinary packets returns in time. A larger one gets more time,
// for the sake of narrow links. A refusal counts too, although it tests only a part of the exchange.
func (s *Server) linkCarries(address string, packets int, roundTrip time.Duration) bool {
	ctx, cancel := context.WithTimeout(s.ctx, roundTrip+time.Duration(packets)*maxJitter)
	defer cancel()
	request := probe{Padding: make([]byte, packets*probeSize), IsQuick: true}
	_, err := rpc.Call[probe](ctx, s.succession.linkClient, address, methodProbe, request)
	return err == nil || isProbeRefused(err)
}
