package focus

import (
	"tribune/scenarios/spec"
	"tribune/sim/nemesis"
)

// datacenters places datacenters with these numbers of servers in random regions, and waits until they have met.
func (s *storm) datacenters(servers ...int) {
	s.Topology.Servers = servers[0]
	regions := pick(s, spec.Clouds()...).Regions()
	for i, region := range s.r.Perm(len(regions))[:len(servers)] {
		s.Datacenters = append(s.Datacenters, spec.Datacenter{Region: regions[region], Servers: servers[i]})
	}
	s.Datacenters[0].Servers = 0
	s.kv(1, 1, 1)
	s.wait(8 * second)
}

// link returns a fault of the link between two random datacenters.
func (s *storm) link(kind string) spec.Fault {
	ends := s.r.Perm(len(s.Datacenters))
	f := s.fault(kind, "")
	f.Shape, f.Target, f.With = "", spec.DatacenterName(ends[0]), spec.DatacenterName(ends[1])
	return f
}

func failover(s *storm) {
	s.datacenters(1, 1, 1, 1)
	s.wait(2 * second)
	site := spec.DatacenterName(s.r.IntN(len(s.Datacenters)))
	// Agents have 10 s to notice that a link has failed or healed. The checks apply after that.
	s.inject(pick(s, s.isolate(site), s.isolate(site), s.link("partition"), s.crash(site)), 16*second)
	s.wait(14 * second)
}

func wanLinks(s *storm) {
	s.datacenters(3, pick(s, 1, 3, 3, 3))
	s.clients(spec.Fuzzers, 1)
	if s.oneIn(2) {
		s.Agent.Encryption = spec.EncryptionRotating
	}
	degrade := func(s *storm) {
		s.inject(s.link(pick(s, "flap", "loss", "slow-link", "gray")), s.between(4*second, 8*second))
	}
	cut := func(s *storm) { s.inject(s.link("partition"), s.between(4*second, 14*second)) }
	loseResponses := func(s *storm) {
		for range 12 {
			s.begin(s.fault("reset", "dc2"), 0)
			s.wait(s.between(300*ms, second))
		}
	}
	if s.oneIn(2) {
		blockServer(s) // first, since its check does not apply soon after another fault
	}
	s.play(3*second, degrade, cut, loseResponses)
}

// blockServer cuts the route of one server of dc1 to dc2, or that of a follower to its leader. The fault outlasts the
// 22 s after which requests must get around that server.
func blockServer(s *storm) {
	f := spec.Fault{Kind: pick(s, "reject", "partition"), Target: pick(s, leader, follower), With: "dc2"}
	firewall := f
	firewall.Port = "server"
	firewall.Connections = nemesis.Outbound
	stranded := firewall
	stranded.Target = follower
	stranded.With = leader
	s.wait(2 * second)
	s.inject(pick(s, f, firewall, stranded), s.between(28*second, 32*second))
}

func aclDatacenters(s *storm) {
	s.datacenters(pick(s, 1, 3), pick(s, 1, 3, 3, 3)) // an only server never leads a second time
	s.clients(spec.Tenants, 3)
	s.clients(spec.Fuzzers, 2)
	s.Agent.ACLKeyList = s.oneIn(2)
	s.Recovery.Write.Duration = min(s.Recovery.Write.Duration, calmAfter)
	s.wait(4 * second)
	cutOffPrimary := func(s *storm) { s.inject(s.isolate("dc1"), s.between(10*second, 16*second)) }
	delayReplication := func(s *storm) {
		for range 3 {
			s.inject(s.fault("power", "dc2"), 500*ms)
			s.wait(s.between(3*second, 4*second))
		}
	}
	s.play(2*second, cutOffPrimary, delayReplication)
}
