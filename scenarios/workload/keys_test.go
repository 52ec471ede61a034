package workload

import (
	"fmt"
	"testing"
	"time"

	"tribune/linearizability"
)

func TestUnfinishedWritesAreBounded(t *testing.T) {
	u := newUnfinishedWrites(3)
	expect := func(when, key, agent string, want bool) {
		t.Helper()
		if got := u.hasRoom(key, agent); got != want {
			t.Errorf("%s: hasRoom(%s, %s) = %t, want %t", when, key, agent, got, want)
		}
	}
	u.end(u.begin("k0", "s1"), linearizability.Failed)
	expect("after a write without effect", "k0", "s1", true)
	hanging := u.begin("k0", "s1")
	expect("while a write hangs", "k0", "s1", false)
	expect("while a write hangs", "k0", "s2", true)
	expect("while a write hangs", "k1", "s1", true)
	u.end(hanging, linearizability.Unknown)
	u.end(u.begin("k0", "s2"), linearizability.OK)
	expect("after its timeout", "k0", "s1", false)
	u.end(u.begin("k1", "s1"), linearizability.OK)
	expect("once the agent works again", "k0", "s1", true)

	for i := range maxUnfinished {
		u.end(u.begin("k0", fmt.Sprint("a", i)), linearizability.Unknown)
	}
	expect("after timeouts at many agents", "k0", "s2", false)
	u.end(u.begin("k1", "s1"), linearizability.OK)
	expect("once the cluster works again", "k0", "s2", true)
}

func TestThrottleAccountsForEveryRequest(t *testing.T) {
	throttle := newThrottle(1)
	const due = maxWaiting + 1000
	var sent, counted int
	for i := range time.Duration(due) {
		if skipped, ok := throttle.admit("s1", true, i*time.Millisecond); ok {
			sent++
			counted += 1 + skipped
		}
	}
	if want := maxWaiting + 10; sent != want || counted != due {
		t.Errorf("admit() let %d requests pass, which stand for %d; want %d and %d", sent, counted, want, due)
	}
	if _, ok := throttle.admit("s2", true, 0); !ok {
		t.Error("admit() at another agent = false, want true")
	}
}
