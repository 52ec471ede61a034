package meter

import (
	"time"

	"gonum.org/v1/gonum/floats"

	"tribune/scenarios/measure"
)

// SetTraffic records the bytes that the members have sent to each other from their first start until now.
func (m *Meter) SetTraffic(now time.Duration, sent func(from, to int) uint64) {
	agentSeconds := 0.0
	for _, start := range m.firstStarts {
		if start != never {
			agentSeconds += (now - start).Seconds()
		}
	}
	if len(m.members) == 1 || agentSeconds == 0 {
		return
	}
	byMember := make([]float64, len(m.members))
	betweenZones := 0.0
	for from, sender := range m.members {
		for to, receiver := range m.members {
			bytes := float64(sent(from, to))
			byMember[from] += bytes
			if sender.Zone != receiver.Zone {
				betweenZones += bytes
			}
		}
	}
	m.set(measure.Value{
		Name:   measure.Traffic,
		Amount: floats.Sum(byMember) / agentSeconds,
		Detail: betweenZones / agentSeconds,
		At:     now,
		Node:   m.members[floats.MaxIdx(byMember)].Name,
	})
}
