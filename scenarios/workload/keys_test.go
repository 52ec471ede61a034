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
	throttle := newThrottle(1, 0)
	const due = maxWaiting + 1000
	var sent, counted int
	for i := range time.Duration(due) {
		if skipped, ok := throttle.admit(1, "s1", true, i*time.Millisecond); ok {
			sent++
			counted += 1 + skipped.all
		}
	}
	if want := maxWaiting + 10; sent != want || counted != due {
		t.Errorf("admit() let %d requests pass, which stand for %d; want %d and %d", sent, counted, want, due)
	}
	if _, ok := throttle.admit(1, "s2", true, 0); !ok {
		t.Error("admit() at another agent = false, want true")
	}
}

// An agent gets a read and a write every 20 ms, for 20 s.
func TestThrottleTellsOverloadFromHang(t *testing.T) {
	const timeout = 5 * time.Second
	// hangs returns the time of the response at an agent that hangs at the start of each period.
	hangs := func(call, length, period time.Duration) time.Duration {
		return max(call+time.Millisecond, call.Truncate(period)+length)
	}
	for name, c := range map[string]struct {
		response     func(call time.Duration, isWrite bool) time.Duration
		isOverloaded bool
	}{
		"short hangs": {response: func(call time.Duration, _ bool) time.Duration {
			return hangs(call, 900*time.Millisecond, 2*time.Second)
		}},
		"a hang beyond the timeout": {response: func(call time.Duration, _ bool) time.Duration {
			return hangs(call, 12*time.Second, time.Hour)
		}},
		"only writes hang": {response: func(call time.Duration, isWrite bool) time.Duration {
			if isWrite {
				return hangs(call, 3*time.Second, 5*time.Second)
			}
			return call + time.Millisecond
		}},
		"each request takes a second": {func(call time.Duration, _ bool) time.Duration { return call + time.Second }, true},
		"also, writes fail": {func(call time.Duration, isWrite bool) time.Duration {
			if isWrite {
				return call + time.Hour
			}
			return call + 4*time.Second
		}, true},
	} {
		throttle := newThrottle(1, 0)
		releases := map[time.Duration][]func(){}
		var total skips
		for now := time.Duration(0); now < 20*time.Second; now += time.Millisecond {
			for _, release := range releases[now] {
				release()
			}
			if now%(10*time.Millisecond) != 0 {
				continue
			}
			isWrite := now%(20*time.Millisecond) == 0
			if skipped, ok := throttle.admit(1, "s1", isWrite, now); ok {
				total.all += skipped.all
				total.shed += skipped.shed
				response := c.response(now, isWrite)
				end := min(response, now+timeout)
				call := now
				releases[end] = append(releases[end], func() { throttle.release(1, "s1", call, response == end) })
			}
		}
		isRight := total.shed == 0
		if c.isOverloaded {
			isRight = total.shed > total.all/2
		}
		if total.all == 0 || !isRight {
			t.Errorf("%s: admit() skipped %+v, want some; most of them shed: %t, or else none", name, total, c.isOverloaded)
		}
	}
}

// An agent gets a request every 5 ms for 10 s, from its clients in turn. The usual time is 500 ms.
func TestThrottleSendsRequestsThatOnlyTravel(t *testing.T) {
	const interval = 5 * time.Millisecond
	for _, c := range []struct {
		latency   time.Duration
		clients   int
		wantSkips bool
	}{
		{400 * time.Millisecond, 1, false},
		{900 * time.Millisecond, 3, false},
		{900 * time.Millisecond, 1, true}, // the client would need 180 connections
		{1200 * time.Millisecond, 3, true},
	} {
		throttle := newThrottle(c.clients, 500*time.Millisecond)
		releases := map[time.Duration]func(){}
		skipped := 0
		for i := range 2000 {
			now, client := time.Duration(i)*interval, i%c.clients
			if release := releases[now]; release != nil {
				release()
			}
			if _, ok := throttle.admit(client, "s1", true, now); ok {
				releases[now+c.latency] = func() { throttle.release(client, "s1", now, true) }
			} else {
				skipped++
			}
		}
		if (skipped > 0) != c.wantSkips {
			t.Errorf("with %d clients and a latency of %v, admit() skipped %d requests; want some: %t", c.clients, c.latency, skipped, c.wantSkips)
		}
	}
}

func TestInBursts(t *testing.T) {
	const ms = time.Millisecond
	for _, c := range []struct{ at, period, want time.Duration }{
		{1800 * ms, 0, 1800 * ms},
		{800 * ms, time.Second, 100 * ms},
		{1000 * ms, time.Second, 1000 * ms},
		{1800 * ms, time.Second, 1100 * ms},
	} {
		if got := inBursts(c.at, c.period); got != c.want {
			t.Errorf("inBursts(%v, %v) = %v, want %v", c.at, c.period, got, c.want)
		}
	}
}
