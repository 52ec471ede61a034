package mutants

import "tribune/sim/detrt/overlay"

// wanMutants returns the mutants with bugs in requests between datacenters.
func wanMutants() []Mutant {
	const forward = "	s.metrics.crossDC.Inc()\n"
	mutant := func(name, scenario, bug string, p overlay.Patch) Mutant {
		p.Name, p.Why = name, bug
		return Mutant{
			Name: name, Area: "datacenters", Bug: bug, Scenario: scenario, Patches: []overlay.Patch{p},
		}
	}
	return []Mutant{
		mutant("local-fallback", "wan-partition.yaml",
			"a leader handles a request itself if the target datacenter is unreachable", overlay.Patch{
				File: "tribune/impl/server/wan.go",
				Old:  forward,
				New: forward + `	for _, dc := range s.otherDatacenters() {
		if dc.Name == c.Datacenter && !dc.Reachable && s.Raft().IsLeader() {
			return s.forwardToLeader(ctx, c)
		}
	}
`,
			}),
		mutant("resent-remote-write", "wan-flapping.yaml",
			"a write to another datacenter is sent again after its response was lost", overlay.Patch{
				File: "tribune/impl/server/wan/wan.go",
				Old:  "if !c.Retryable(err) || ctx.Err() != nil {",
				New:  "if !c.Retryable(err) && fault.Of(err) != fault.Unknown || ctx.Err() != nil {",
			}),
		mutant("lock-held-across-wan", "wan-partition.yaml",
			"a server holds a mutex that consistent reads need while it waits for another datacenter", overlay.Patch{
				File: "tribune/impl/server/wan.go",
				Old:  forward,
				New:  forward + "	s.quorum.mu.Lock()\n	defer s.quorum.mu.Unlock()\n",
			}),
		mutant("dead-link-unnoticed", "wan-partition.yaml",
			"the probes that detect an unreachable datacenter are three minutes apart", overlay.Patch{
				File: "tribune/impl/server/wan/link.go",
				Old:  "next := time.After(probeInterval)",
				New:  "next := time.After(90 * probeInterval)",
			}),
		mutant("healed-link-unnoticed", "wan-partition.yaml",
			"an unreachable datacenter is probed only twice a minute", overlay.Patch{
				File: "tribune/impl/server/wan/link.go",
				Old:  "		l.selectServer()\n",
				New: "		l.selectServer()\n" +
					"		if l.current().err != nil {\n			next, l.wake = time.After(30*time.Second), nil\n		}\n",
			}),
		mutant("no-detour", "wan-lost-route.yaml",
			"a server without a route to a datacenter does not ask the others for theirs", overlay.Patch{
				File: "tribune/impl/server/detour.go",
				Old:  "if len(lost) == 0 && !hasWatches {",
				New:  "if len(lost) == 0 || !hasWatches {",
			}),
		mutant("stranded-follower-kept", "wan-stranded-follower.yaml",
			"a follower that hears its leader but cannot reach it tells other datacenters that it has one", overlay.Patch{
				File: "tribune/impl/server/wan.go",
				Old:  "	return s.client.Unanswered(leader) <= minLeaderSilence\n",
				New:  "	return true\n",
			}),
		mutant("failover-by-name", "wan-failover.yaml",
			"datacenters are ordered by name instead of distance", overlay.Patch{
				File: "tribune/impl/server/wan/wan.go",
				Old:  "cmp.Or(cmp.Compare(a.RTT, b.RTT), cmp.Compare(a.Name, b.Name))",
				New:  "cmp.Compare(a.Name, b.Name)",
			}),
		mutant("failover-waits", "wan-failover.yaml",
			"a prepared query waits for an unresponsive datacenter although a later one has responded", overlay.Patch{
				File: "tribune/impl/server/wan/failover.go",
				Old:  "			skipUnresponsive = true\n",
				New:  "",
			}),
	}
}
