package mutants

import "tribune/sim/detrt/overlay"

func immortalNode() Mutant {
	return Mutant{
		Name:     "immortal-node",
		Area:     "catalog",
		Bug:      "the leader does not record the failure of a member in the catalog",
		Scenario: "service-dies.yaml",
		Patches: []overlay.Patch{{
			Name: "immortal-node",
			Why:  "the services of a dead machine stay in use",
			File: "tribune/impl/server/leader/catalog.go",
			Old:  "if m.Status == gossip.StatusFailed {",
			New:  "if m.Status == gossip.StatusFailed && m.Name == \"\" {",
		}},
	}
}

func forgetfulLeader() Mutant {
	return Mutant{
		Name:     "forgetful-leader",
		Area:     "catalog",
		Bug:      "a leader that has just started deregisters members it has not yet heard from",
		Scenario: "newborn-leader.yaml",
		Patches: []overlay.Patch{{
			Name: "forgetful-leader",
			Why:  "services, sessions and locks of live nodes are lost",
			File: "tribune/impl/server/leader/member_history.go",
			Old:  "	if wasMember {\n",
			New:  "	if wasMember || !wasMember {\n",
		}},
	}
}

func noRejoin() Mutant {
	return Mutant{
		Name:     "no-rejoin",
		Area:     "gossip",
		Bug:      "after a complete outage the agents do not rejoin each other",
		Origin:   "hashicorp/serf#333",
		Scenario: "full-outage.yaml",
		Patches: []overlay.Patch{{
			Name: "no-rejoin",
			Why:  "after a power failure every agent must be joined manually",
			File: "tribune/impl/gossip/gossip.go",
			Old:  "	p.maintainer.Go(func() { p.maintain(ctx, missing) })\n",
			New:  "	p.maintainer.Go(func() { p.maintain(ctx, missing[:0]) })\n",
		}},
	}
}

func meekRefutation() Mutant {
	return Mutant{
		Name:     "meek-refutation",
		Area:     "gossip",
		Bug:      "a restarted member does not raise its incarnation number above the one at which it was declared dead",
		Origin:   "hashicorp/memberlist#311",
		Scenario: "old-incarnation.yaml",
		Patches: []overlay.Patch{{
			Name: "meek-refutation",
			Why:  "other members still consider it dead",
			File: "github.com/hashicorp/memberlist/state.go",
			Old:  "	if accusedInc >= inc {\n		inc = m.skipIncarnation(accusedInc - inc + 1)\n	}\n",
			New:  "",
		}},
	}
}

func noRefutation() Mutant {
	const refute = "func (m *Memberlist) refute(me *nodeState, accusedInc uint32) {\n"
	return Mutant{
		Name:     "no-refutation",
		Area:     "gossip",
		Bug:      "a member never refutes that it is suspected or dead",
		Scenario: "partition.yaml",
		Patches: []overlay.Patch{{
			Name: "no-refutation",
			Why:  "other members take a live member for dead",
			File: "github.com/hashicorp/memberlist/state.go",
			Old:  refute,
			New:  refute + "	if me != nil {\n		return\n	}\n",
		}},
	}
}

func nowhere() Mutant {
	const file = "github.com/hashicorp/serf/coordinate/client.go"
	return Mutant{
		Name:     "nowhere",
		Area:     "coordinates",
		Bug:      "a round-trip time of zero makes network coordinates NaN, and they spread to other agents",
		Origin:   "hashicorp/consul#3789",
		Scenario: "partition.yaml",
		Patches: []overlay.Patch{{
			Name: "nowhere-coarse",
			Why:  "a clock with a resolution of milliseconds measures round trips of zero",
			File: "github.com/hashicorp/memberlist/state.go",
			Old:  "rtt := v.Timestamp.Sub(sent)\n",
			New:  "rtt := v.Timestamp.Sub(sent).Truncate(time.Millisecond)\n",
		}, {
			Name: "nowhere-threshold",
			Why:  "the error of an estimate is divided by a round-trip time of zero",
			File: file,
			Old:  "	if rttSeconds < zeroThreshold {\n		rttSeconds = zeroThreshold\n	}\n",
			New:  "",
		}, {
			Name: "nowhere-limit",
			Why:  "a coordinate's error estimate has no upper bound",
			File: file,
			Old:  "	if c.coord.Error > c.config.VivaldiErrorMax {\n		c.coord.Error = c.config.VivaldiErrorMax\n	}\n",
			New:  "",
		}, {
			Name: "nowhere-accepted",
			Why:  "a received NaN coordinate spreads to the receiver",
			File: file,
			Old:  "	if err := c.checkCoordinate(other); err != nil {\n		return nil, err\n	}\n",
			New:  "",
		}, {
			Name: "nowhere-kept",
			Why:  "a NaN coordinate is never reset",
			File: file,
			Old:  "	if !c.coord.IsValid() {\n		c.stats.Resets++\n",
			New:  "	if c.coord == nil {\n		c.stats.Resets++\n",
		}},
	}
}

func saidOnce() Mutant {
	return Mutant{
		Name:     "said-once",
		Area:     "gossip",
		Bug:      "a member that left and returned at once is shown as leaving forever",
		Origin:   "hashicorp/serf#662",
		Scenario: "leave-under-loss.yaml",
		MaxSeeds: 150, // as few as one seed in 20 may catch it
		Patches: []overlay.Patch{{
			Name: "said-once",
			Why:  "other members see a live member as leaving",
			File: "tribune/impl/gossip/rejoin.go",
			Old:  "			p.announce()\n",
			New:  "			if p.self == \"\" {\n				p.announce()\n			}\n",
		}},
	}
}

func oldLeaveIntent() Mutant {
	return Mutant{
		Name:     "old-leave-intent",
		Area:     "gossip",
		Bug:      "an old leave message of a member overrides its later join",
		Origin:   "hashicorp/consul#13379",
		Scenario: "leave-under-loss.yaml",
		MaxSeeds: 40,
		Escapes:  "the member refutes the message, and no check detects that others listed it as leaving in the meantime",
		Patches: []overlay.Patch{{
			Name: "old-leave-intent",
			Why:  "other members see a live member as leaving",
			File: "github.com/hashicorp/serf/serf/serf.go",
			Old:  "	if leaveMsg.LTime <= member.statusLTime {\n		return false\n	}\n\n	// Refute us leaving",
			New:  "	if leaveMsg.LTime+8 <= member.statusLTime {\n		return false\n	}\n\n	// Refute us leaving",
		}},
	}
}

// eventTwice has the bug in both places that remove duplicates, serf and package event.
func eventTwice() Mutant {
	return Mutant{
		Name:     "event-twice",
		Area:     "events",
		Bug:      "an event that gossip delivers again is listed again",
		Scenario: "events.yaml",
		Patches: []overlay.Patch{{
			Name: "event-twice-serf",
			Why:  "serf passes duplicates of an event to the agent",
			File: "github.com/hashicorp/serf/serf/serf.go",
			Old: `		for _, previous := range seen.Events {
			if previous.Equals(&userEvent) {
				return false
`,
			New: `		for _, previous := range seen.Events {
			if previous.Equals(&userEvent) {
				s.config.EventCh <- UserEvent{
					LTime: eventMsg.LTime, Name: eventMsg.Name, Payload: eventMsg.Payload, Coalesce: eventMsg.CC,
				}
				return false
`,
		}, {
			Name: "event-twice",
			Why:  "an event's handlers run twice",
			File: "tribune/impl/local/event/list.go",
			Old:  "return old.ID == ev.ID })",
			New:  "return old.ID == ev.ID && ev.ID == \"\" })",
		}},
	}
}

func eventTakenForAnother() Mutant {
	return Mutant{
		Name:     "event-taken-for-another",
		Area:     "events",
		Bug:      "an event is dropped as a duplicate of an earlier one with the same name",
		Scenario: "events.yaml",
		Patches: []overlay.Patch{{
			Name: "event-taken-for-another",
			Why:  "the event's handlers do not run",
			File: "tribune/impl/local/event/list.go",
			Old:  "return old.ID == ev.ID })",
			New:  "return old.Name == ev.Name })",
		}},
	}
}

func eventCrowdedOut() Mutant {
	return Mutant{
		Name:     "event-crowded-out",
		Area:     "events",
		Bug:      "events get only the room that the failure detector's messages leave in a packet",
		Scenario: "events-among-suspicions.yaml",
		Patches: []overlay.Patch{{
			Name: "event-crowded-out",
			Why:  "events arrive late while many members are suspected",
			File: "tribune/impl/gossip/gossip.go",
			Old:  "				p.spreader.Wake()\n",
			New:  "",
		}},
	}
}

func erasedAlive() Mutant {
	return Mutant{
		Name:     "erased-alive",
		Area:     "gossip",
		Bug:      "a member that returns while force-leave prunes it is missing from the member lists forever",
		Scenario: "late-prune.yaml",
		Patches: []overlay.Patch{{
			Name: "erased-alive",
			Why:  "the pool accepts that serf erases a live member",
			File: "tribune/impl/gossip/restore.go",
			Old:  "	return m, !isDown(m)\n",
			New:  "	return m, false\n",
		}},
	}
}

func leaveOnlyQueued() Mutant {
	return Mutant{
		Name:     "leave-only-queued",
		Area:     "gossip",
		Bug:      "an agent that leaves together with others stays in the catalog until its exit is detected as a failure",
		Scenario: "scale-in.yaml",
		Patches: []overlay.Patch{{
			Name: "leave-only-queued",
			Why:  "memberlist's queue can drop the only copy of the dead message",
			File: "tribune/impl/gossip/leave.go",
			Old:  "		p.sendDead(incarnation)\n",
			New:  "",
		}},
	}
}

func incarnationForgotten() Mutant {
	return Mutant{
		Name:     "incarnation-forgotten",
		Area:     "gossip",
		Bug:      "an agent that has left starts at incarnation 1, and the leader deregisters the services that it has just synced",
		Scenario: "restart-together.yaml",
		Patches: []overlay.Patch{{
			Name: "incarnation-forgotten",
			Why:  "the first join after a leave does not count",
			File: "tribune/impl/gossip/leave.go",
			Old:  "	own.Incarnation = saved\n",
			New:  "	own.Incarnation = min(saved, 0)\n",
		}},
	}
}
