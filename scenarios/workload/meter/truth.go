package meter

import (
	"slices"
	"time"
)

// Nobody is the index of no member.
const Nobody = -1

// truth is the real state of the members and of the network.
type truth struct {
	states   []state  // by member
	cut      [][]bool // by pair of members: they cannot exchange packets
	leader   int
	majority int  // the side with the leader's majority, or Nobody
	outdated bool // majority, and each member's side and connectedSince, must be computed again
}

// state is the real state of a member.
type state struct {
	joined bool // its latest process has started to gossip, and has not left
	left   bool // its latest process has left gracefully
	halted bool // its process is dead or paused

	// side is the first of the members that it reaches directly or through others, or Nobody if it is not up.
	side int
	// connectedSince is the time since which it has been on the majority's side, or never.
	connectedSince time.Duration
}

func (s state) up() bool { return s.joined && !s.halted }

func newTruth(n int) truth {
	return truth{
		states:   slices.Repeat([]state{{side: Nobody, connectedSince: never}}, n),
		cut:      square(n),
		leader:   Nobody,
		majority: Nobody,
	}
}

func square(n int) [][]bool {
	rows := make([][]bool, n)
	for i := range rows {
		rows[i] = make([]bool, n)
	}
	return rows
}

// Start records that a new process of a member has begun to gossip. It knows no other member yet.
func (m *Meter) Start(now time.Duration, member int) {
	m.truth.states[member] = state{joined: true, side: Nobody, connectedSince: never}
	m.leavers[member].restart()
	clear(m.gossip.views[member])
	m.changed(now, member)
	if m.firstStarts[member] == never {
		m.firstStarts[member] = now
	}
}

// Leave records that a member has left the cluster gracefully.
func (m *Meter) Leave(now time.Duration, member int) {
	s := &m.truth.states[member]
	s.joined = false
	s.left = true
	m.leavers[member].hasLeft = true
	m.changed(now, member)
}

// SetRunning records whether a member has a process that is not paused.
func (m *Meter) SetRunning(now time.Duration, member int, running bool) {
	s := &m.truth.states[member]
	wasUp := s.up()
	s.halted = !running
	if s.up() != wasUp {
		m.changed(now, member)
	}
}

// changed handles a member that has come or gone.
func (m *Meter) changed(now time.Duration, member int) {
	m.truth.outdated = true
	if m.firstFault != never && !m.truth.states[member].up() {
		m.gossip.separateFromAll(member)
	}
	m.awaitMember(now, member)
	m.events.excuse(member)
}

// SetCuts records which pairs of members cannot exchange packets.
func (m *Meter) SetCuts(now time.Duration, isCut func(a, b int) bool) {
	cut := m.truth.cut
	changed := false
	for a := range cut {
		for b := range a {
			if isCut(a, b) != cut[a][b] {
				cut[a][b] = !cut[a][b]
				cut[b][a] = cut[a][b]
				m.gossip.separate(a, b)
				changed = true
			}
		}
	}
	if changed {
		m.truth.outdated = true
		m.abandonConvergence(now)
		m.gossip.networkChange.at = now
	}
}

// SetLeader records the leader, which may be Nobody.
func (m *Meter) SetLeader(member int) {
	if m.truth.leader != member {
		m.truth.leader = member
		m.truth.outdated = true
	}
}

// updateTruth computes the sides of the network, and who is on that of the majority.
func (m *Meter) updateTruth(now time.Duration) {
	t := &m.truth
	if !t.outdated {
		return
	}
	t.outdated = false
	m.gossip.outdated = true
	for i := range t.states {
		t.states[i].side = Nobody
	}
	for i := range t.states {
		t.extendSide(i, i)
	}
	t.majority = m.majoritySide()
	for i := range t.states {
		s := &t.states[i]
		if s.side == Nobody || s.side != t.majority {
			s.connectedSince = never
		} else if s.connectedSince == never {
			s.connectedSince = now
		}
	}
}

// extendSide adds a member to a side, with all that it reaches, unless it is not up or already has a side.
func (t *truth) extendSide(side, member int) {
	s := &t.states[member]
	if !s.up() || s.side != Nobody {
		return
	}
	s.side = side
	for other, isCut := range t.cut[member] {
		if !isCut {
			t.extendSide(side, other)
		}
	}
}

// majoritySide returns the side with more than half of all servers. Without one it returns the leader's, since the
// raft group may have shrunk.
func (m *Meter) majoritySide() int {
	t := &m.truth
	var sides []int // by server
	servers := map[int]int{}
	for i, member := range m.members {
		if member.Server {
			sides = append(sides, t.states[i].side)
			servers[t.states[i].side]++
		}
	}
	for _, side := range sides {
		if side != Nobody && 2*servers[side] > len(sides) {
			return side
		}
	}
	if t.leader == Nobody {
		return Nobody
	}
	return t.states[t.leader].side
}

// onLargestSides returns the members that are up, except those on a side that is smaller than another.
func (t *truth) onLargestSides() (members []int) {
	sizes := make([]int, len(t.states)) // by side
	largest := 0
	for _, s := range t.states {
		if s.side != Nobody {
			sizes[s.side]++
			largest = max(largest, sizes[s.side])
		}
	}
	for member, s := range t.states {
		if s.side != Nobody && sizes[s.side] == largest {
			members = append(members, member)
		}
	}
	return members
}

// verdictTime is the time that a verdict on a member may take to reach the catalog. One that arrives sooner after
// the member's return was right when it was made.
const verdictTime = 3 * time.Second

// blameless reports whether a member has been on the majority's side from verdictTime before since until now.
func (t *truth) blameless(member int, since time.Duration) bool {
	connected := t.states[member].connectedSince
	return connected != never && connected <= since-verdictTime
}

// lost reports whether a member is dead, paused or cut off from the majority, without having left.
func (t *truth) lost(member int) bool {
	s := t.states[member]
	if !s.up() {
		return !s.left
	}
	return t.majority != Nobody && s.side != t.majority
}

// reaches reports whether the member to is up, and has a link to the member from.
func (t *truth) reaches(from, to int) bool { return t.states[to].up() && !t.cut[from][to] }
