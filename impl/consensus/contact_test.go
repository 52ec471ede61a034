package consensus

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

// newTestContact returns the contact of a server that has applied the entries up to *applied.
func newTestContact(applied *uint64) *contact {
	return &contact{hasApplied: func(index uint64) bool { return index <= *applied }}
}

func TestPromiseRoundTrip(t *testing.T) {
	for _, p := range []promise{{1, 0, 7, unknownAge}, {1 << 40, 1<<40 - 1, 12, 83 * time.Millisecond}} {
		if got, ok := decodePromise(p.encode()); !ok || got != p {
			t.Errorf("decodePromise() of the encoded %+v = %+v, %t; want the same promise", p, got, ok)
		}
	}
	for _, b := range []string{"", "10.0.0.1:8300", "[fe80::1234:5678:9abc:def0%e]:8300"[:promiseSize]} {
		if _, ok := decodePromise([]byte(b)); ok {
			t.Errorf("decodePromise(%q) succeeded, want a failure", b)
		}
	}
}

func TestSilenceOfServer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var leader contact
		check := func(when string, term uint64, want time.Duration) {
			t.Helper()
			if got := leader.silence("s2", term); got != want {
				t.Errorf("silence() %s = %v, want %v", when, got, want)
			}
		}
		check("before a message", 1, 0)
		leader.next("s2", 1)
		time.Sleep(3 * time.Second)
		second, _ := leader.next("s2", 1)
		check("without a response", 1, 3*time.Second)
		leader.recordResponse("s2", 1, second.number, time.Now())
		time.Sleep(time.Second)
		check("after a response", 1, time.Second)
		check("in a later term", 2, 0)
		leader.next("s2", 2)
		check("at the first message of a later term", 2, 0)
	})
}

func TestFollowerFreshnessFromPromises(t *testing.T) {
	const ms = time.Millisecond
	type message struct {
		at      time.Duration
		term    uint64
		promise promise
	}
	for name, c := range map[string]struct {
		received []message
		applied  uint64
		want     time.Duration // result of latest, relative to the start; negative: the zero time
	}{
		"the first message gives no freshness": {[]message{{0, 1, promise{1, 0, 5, 0}}}, 9, -1},
		"the second message acks the first": {[]message{{10 * ms, 1, promise{1, 0, 5, 0}},
			{90 * ms, 1, promise{2, 1, 5, 0}}}, 9, 10 * ms},
		"the promise's age is subtracted": {[]message{{30 * ms, 1, promise{1, 0, 5, 0}},
			{90 * ms, 1, promise{2, 1, 5, 20 * ms}}}, 9, 10 * ms},
		"a delayed message is no fresher": {[]message{{10 * ms, 1, promise{1, 0, 5, 0}},
			{20 * ms, 1, promise{2, 1, 5, 0}}, {9000 * ms, 1, promise{3, 1, 5, 0}}}, 9, 10 * ms},
		"an unknown age gives no freshness": {
			[]message{{10 * ms, 1, promise{1, 0, 5, 0}}, {20 * ms, 1, promise{2, 1, 5, unknownAge}}}, 9, -1},
		"unapplied entries do not count": {
			[]message{{10 * ms, 1, promise{1, 0, 5, 0}}, {20 * ms, 1, promise{2, 1, 5, 0}},
				{30 * ms, 1, promise{3, 2, 6, 0}}}, 5, 10 * ms},
		"a receipt from an earlier term does not count": {
			[]message{{10 * ms, 1, promise{1, 0, 5, 0}}, {20 * ms, 2, promise{2, 1, 5, 0}}}, 9, -1},
		"an evicted receipt does not count": {
			[]message{{10 * ms, 1, promise{1, 0, 5, 0}}, {20 * ms, 1, promise{1 + maxReceipts, 0, 5, 0}},
				{30 * ms, 1, promise{2 + maxReceipts, 1, 5, 0}}}, 9, -1},
		"an old leader's message is ignored": {
			[]message{{10 * ms, 2, promise{1, 0, 5, 0}}, {20 * ms, 1, promise{2, 1, 5, 0}}}, 9, -1},
	} {
		synctest.Test(t, func(t *testing.T) {
			start := time.Now()
			follower := newTestContact(&c.applied)
			for _, m := range c.received {
				time.Sleep(m.at - time.Since(start))
				follower.handlePromise(m.term, m.promise, time.Now())
			}
			fresh := follower.latest()
			if c.want < 0 && !fresh.IsZero() || c.want >= 0 && !fresh.Equal(start.Add(c.want)) {
				t.Errorf("%s: latest() = %v (start + %v), want start + %v (negative: the zero time)",
					name, fresh, fresh.Sub(start), c.want)
			}
		})
	}
}

func TestFollowerSlightlyBehindStaysFresh(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		applied := uint64(0)
		follower := newTestContact(&applied)
		for n := uint64(1); n < 10000; n++ {
			follower.handlePromise(1, promise{n, n - 1, n, 0}, time.Now())
			if n > 10 {
				applied = n - 10
			}
			if age := time.Since(follower.latest()); n > 20 && age > 12*time.Millisecond {
				t.Fatalf("after message %d, latest() is %v old, want at most 12ms", n, age)
			}
			time.Sleep(time.Millisecond)
		}
		applied = 100
		stuck := follower.latest()
		for n := uint64(10000); n < 20000; n++ {
			follower.handlePromise(1, promise{n, n - 1, n, 0}, time.Now())
		}
		if len(follower.pending) > maxPending || !follower.latest().Equal(stuck) {
			t.Errorf("%d pending promises, latest() = %v; want at most %d, %v",
				len(follower.pending), follower.latest(), maxPending, stuck)
		}
	})
}

func TestLeaderPromisesOnlyConfirmedState(t *testing.T) {
	voters := []raft.ServerID{"a", "b", "c", "d", "e"}
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		at := func(d time.Duration) time.Time { return start.Add(d) }
		c := newTestContact(new(uint64))
		check := func(name string, want time.Time, present ...raft.ServerID) {
			t.Helper()
			if got := c.majorityTime(3, voters, at(time.Second), present...); !got.Equal(want) {
				t.Errorf("%s: majorityTime() = %v, want %v", name, got, want)
			}
		}
		number := func(id raft.ServerID) uint64 {
			p, ok := c.next(id, 3)
			if !ok {
				t.Fatalf("next(%s, 3) failed, want a promise", id)
			}
			return p.number
		}
		c.recordResponse("b", 3, number("b"), at(10))
		c.recordResponse("c", 3, number("c"), at(20))
		check("entries of earlier terms not applied yet", time.Time{}, "a")
		c.recordBarrier(3)
		check("the leader and two followers", at(10), "a")
		check("the leader, a follower and the recipient", at(20), "a", "e")
		check("the recipient has already responded", at(20), "a", "b")
		check("two followers without the leader", time.Time{})
		c.recordResponse("b", 3, number("b"), at(40))
		c.recordResponse("b", 3, 1, at(30)) // a reordered response
		check("the older response of two followers counts", at(20), "a")
		if p, _ := c.next("b", 3); p.number != numberBase+3 || p.acked != numberBase+2 || p.age != unknownAge {
			t.Errorf("next(b, 3) = %+v, want the third number, the second acked and an unknown age", p)
		}
		c.recordResponse("d", 2, 9, at(90))
		check("a response in an earlier term", at(20), "a")
		if _, ok := c.next("b", 2); ok {
			t.Error("next() in an earlier term succeeded, want a failure")
		}
		if p, _ := c.next("b", 4); p.number != numberBase+1 || p.acked != 0 {
			t.Errorf("next(b, 4) = %+v, want the first number and acked 0", p)
		}
		check("a later term has begun", time.Time{}, "a")
	})
}
