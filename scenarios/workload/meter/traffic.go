package meter

import (
	"time"

	"gonum.org/v1/gonum/floats"

	"tribune/scenarios/spec/measure"
)

// sentBytes is what a member has sent to the others.
type sentBytes struct{ all, toOtherZones float64 }

// SkipStart leaves the traffic and the events so far out of the measures. sent is as for SetTraffic.
func (m *Meter) SkipStart(now time.Duration, sent func(from, to int) uint64) {
	m.settled = now
	for member := range m.members {
		m.sentBefore[member] = m.sentBy(member, sent)
	}
}

func (m *Meter) sentBy(from int, sent func(from, to int) uint64) (sum sentBytes) {
	for to, receiver := range m.members {
		bytes := float64(sent(from, to))
		sum.all += bytes
		if m.members[from].Zone != receiver.Zone {
			sum.toOtherZones += bytes
		}
	}
	return sum
}

// SetTraffic records the bytes that the members have sent to each other from their first start until now.
func (m *Meter) SetTraffic(now time.Duration, sent func(from, to int) uint64) {
	agentSeconds := 0.0
	for _, start := range m.firstStarts {
		if start != never {
			agentSeconds += (now - max(start, m.settled)).Seconds()
		}
	}
	if len(m.members) == 1 || agentSeconds == 0 {
		return
	}
	byMember := make([]float64, len(m.members))
	betweenZones := 0.0
	for member, before := range m.sentBefore {
		total := m.sentBy(member, sent)
		byMember[member] = total.all - before.all
		betweenZones += total.toOtherZones - before.toOtherZones
	}
	m.set(measure.Value{
		Name:   measure.Traffic,
		Amount: floats.Sum(byMember) / agentSeconds,
		Detail: betweenZones / agentSeconds,
		At:     now,
		Node:   m.members[floats.MaxIdx(byMember)].Name,
	})
}
