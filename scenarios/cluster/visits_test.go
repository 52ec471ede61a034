package cluster

import (
	"testing"
	"time"
)

func TestClientAgentMayMoveOnlyAfterAnOutage(t *testing.T) {
	for _, c := range []struct {
		seconds []int // with and without a leader, in turn
		want    bool
	}{
		{[]int{60}, false},
		{[]int{60, 29}, false},
		{[]int{60, 30}, true},
		{[]int{60, 15, 1, 15}, true},
		{[]int{60, 25, 10, 25}, false},
		{[]int{60, 60, 10}, false},
	} {
		var v visitor
		var now time.Duration
		for i, seconds := range c.seconds {
			hasLeader := i%2 == 0
			for range seconds {
				now += time.Second
				v.observe(now, hasLeader)
			}
		}
		if got := v.mayMove(now, outageBeforeMove); got != c.want {
			t.Errorf("mayMove() after %v seconds with and without a leader = %t, want %t", c.seconds, got, c.want)
		}
	}
}
