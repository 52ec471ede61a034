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

func TestJoinMayMoveOnlyAnAgentWithoutServers(t *testing.T) {
	const joined = time.Minute
	for name, c := range map[string]struct {
		silentBefore, silentDuring bool
		after                      time.Duration // the end of the join
		want                       bool
	}{
		"servers respond":                {false, false, 0, false},
		"silent during the join":         {false, true, 0, true},
		"silent during an earlier join":  {true, false, 0, false},
		"the agent's look outlasts it":   {false, true, noticeTime - time.Second, true},
		"the join has ended long before": {false, true, noticeTime, false},
	} {
		var v visitor
		v.beginJoin(time.Second)
		v.observeServers(!c.silentBefore)
		v.endJoin(time.Second)
		v.beginJoin(joined)
		v.observeServers(!c.silentDuring)
		v.observeServers(true)
		v.endJoin(joined)
		if got := v.mayBeSent(joined + c.after); got != c.want {
			t.Errorf("%s: mayBeSent() = %t, want %t", name, got, c.want)
		}
	}
}
