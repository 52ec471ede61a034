package meter

import (
	"slices"
	"time"

	"tribune/scenarios/spec/measure"
)

// agreementInterval is the interval of the plot of agreement.
const agreementInterval = time.Second

// gossip follows the members' views of each other. The change of a member has converged when all others are right
// about that member, and the start or the end of a cut when all are right about all. A view that goes wrong by itself, as
// under packet loss, counts like a change of its subject.
//
// During a partition only the views on the largest side count. A member that is alone gets no confirmation of its
// suspicions, and needs minutes to give up on all others: waiting for it would only measure the partition's length.
//
// The first joins are never a fault's effect. So from the first fault on, a member that has not yet heard of another one
// delays no change, unless a fault has come between the two.
type gossip struct {
	views     [][]bool // by observer and subject: the subject seems alive
	strangers [][]bool // likewise: the observer has never heard of the subject, and no fault has come between them
	outdated  bool     // views or the truth have changed since the last comparison

	memberChanges []change // by member
	networkChange change
	firstJoins    []measure.Value // those that have ended

	unanimous bool    // all members whose views count agree with the truth
	share     float64 // of those that do
	shares    []measure.Point
}

// A change is a change of the truth that some member has not learned yet, or a wrong view that it still has.
type change struct {
	at      time.Duration // never if there is none
	laggard int           // the last member that was found to be wrong, or Nobody
	isFirst bool          // the member has come or gone before any fault, or the change follows from that
}

func noChange() change { return change{at: never, laggard: Nobody} }

func newGossip(n int) gossip {
	strangers := make([][]bool, n)
	for i := range strangers {
		strangers[i] = slices.Repeat([]bool{true}, n)
	}
	return gossip{
		views: square(n), strangers: strangers,
		memberChanges: slices.Repeat([]change{noChange()}, n), networkChange: noChange(),
	}
}

// See records whether one member now regards another one as alive.
func (m *Meter) See(observer, subject int, alive bool) {
	m.gossip.views[observer][subject] = alive
	m.gossip.strangers[observer][subject] = false
	m.gossip.outdated = true
}

// separate records that a fault has come between two members.
func (g *gossip) separate(a, b int) {
	g.strangers[a][b] = false
	g.strangers[b][a] = false
}

// separateFromAll records that a fault has stopped a member.
func (g *gossip) separateFromAll(member int) {
	for other := range g.strangers {
		g.separate(member, other)
	}
}

// awaitMember begins to wait for agreement about a member. Its previous change can no longer converge.
func (m *Meter) awaitMember(now time.Duration, member int) {
	c := &m.gossip.memberChanges[member]
	m.endChange(now, c, unfinished)
	c.at = now
	c.isFirst = m.firstFault == never // a member with a slow disk gossips before its start has ended, and so comes twice
}

// abandonConvergence stops waiting for all changes so far.
func (m *Meter) abandonConvergence(now time.Duration) {
	m.endChange(now, &m.gossip.networkChange, unfinished)
	for i := range m.members {
		m.endChange(now, &m.gossip.memberChanges[i], unfinished)
	}
}

func (m *Meter) endChange(now time.Duration, c *change, e ending) {
	if c.at != never && len(m.members) > 1 {
		node := ""
		if c.laggard != Nobody {
			node = m.members[c.laggard].Name
		}
		v := period(measure.GossipConvergence, node, c.at, now, e)
		if c.isFirst {
			m.gossip.firstJoins = append(m.gossip.firstJoins, v)
		} else {
			m.keepWorst(v)
		}
	}
	*c = noChange()
}

// measureFirstJoins counts the first joins. In a run with faults they count as 0, since they would hide
// the faults' effect.
func (m *Meter) measureFirstJoins() {
	for _, v := range m.gossip.firstJoins {
		if m.firstFault != never {
			v = measure.Value{Name: v.Name}
		}
		m.keepWorst(v)
	}
}

// compareViews ends the changes that have converged, and samples the share of members that agree.
func (m *Meter) compareViews(now time.Duration) {
	g := &m.gossip
	if g.outdated {
		g.outdated = false
		isJoining := m.isJoining()
		disputes := m.findDisputes()
		for subject, disputed := range disputes {
			c := &g.memberChanges[subject]
			isTimed := c.at != never || g.networkChange.at != never
			switch {
			case !disputed:
				m.endChange(now, c, finished)
			case !isTimed:
				c.at = now
				c.isFirst = isJoining
			}
		}
		if !slices.Contains(disputes, true) {
			m.endChange(now, &g.networkChange, finished)
		}
	}
	due := len(g.shares) == 0 || now >= g.shares[len(g.shares)-1].At
	if due && len(m.members) > 1 {
		g.shares = append(g.shares, measure.Point{At: now + agreementInterval, Amount: g.share})
	}
}

// isJoining reports whether the first joins are still under way. A member that has just started is wrong about the others
// until it has joined them, and the others may see a member before its start has ended.
func (m *Meter) isJoining() bool {
	isConverging := slices.ContainsFunc(m.gossip.memberChanges, func(c change) bool { return c.isFirst })
	return m.firstFault == never && (isConverging || slices.Contains(m.firstStarts, never))
}

// findDisputes reports, for each member, whether another one is wrong about it. It updates the laggards and the share.
func (m *Meter) findDisputes() []bool {
	g := &m.gossip
	disputed := make([]bool, len(m.members))
	observers := m.truth.onLargestSides()
	agreeing := 0
	for _, observer := range observers {
		agrees := true
		for subject := range m.members {
			if subject == observer || !m.isWrong(observer, subject) {
				continue
			}
			agrees = false
			if m.firstFault == never || !g.strangers[observer][subject] {
				disputed[subject] = true
				g.memberChanges[subject].laggard = observer
				g.networkChange.laggard = observer
			}
		}
		if agrees {
			agreeing++
		}
	}
	g.unanimous = agreeing == len(observers)
	g.share = float64(agreeing) / float64(max(len(observers), 1))
	return disputed
}

// isWrong reports whether a member's view of another one contradicts the truth. About a member that it reaches only
// through others, either view is right.
func (m *Meter) isWrong(observer, subject int) bool {
	if m.gossip.views[observer][subject] {
		return m.truth.states[subject].side != m.truth.states[observer].side
	}
	return m.truth.reaches(observer, subject)
}

func (m *Meter) agreementSeries() measure.Series {
	return measure.Series{Plot: measure.AgreementPlot, Label: "members", Interval: agreementInterval, Points: m.gossip.shares}
}
