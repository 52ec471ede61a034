package cluster

import (
	"testing"
	"time"

	"tribune/scenarios/verdict"
	"tribune/scenarios/verdict/levels"
)

func TestLevelsAreSampledAfterTheFirstLeader(t *testing.T) {
	m := &Monitor{cluster: &Cluster{}}
	if start, known := m.levelsStart(); known {
		t.Errorf("levelsStart() without a leader = %v, true; want false", start)
	}
	for elected, want := range map[time.Duration]time.Duration{time.Second: levels.From, 9 * time.Second: 10 * time.Second} {
		m.leaders = []verdict.Leader{{At: elected}, {At: time.Minute}}
		if start, known := m.levelsStart(); !known || start+levels.From != want {
			t.Errorf("levelsStart() with a leader at %v = %v, %t; want the first sample at %v", elected, start, known, want)
		}
	}
}
