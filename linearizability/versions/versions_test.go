package versions_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"tribune/linearizability"
	"tribune/linearizability/versions"
)

type op = linearizability.Op

const (
	ok      = linearizability.OK
	unknown = linearizability.Unknown
)

func put(value string, call, ret time.Duration) op {
	return op{Client: 1, Key: "x", Kind: linearizability.Put, Value: value, Outcome: ok, Call: call, Return: ret}
}

func remove(call, ret time.Duration) op {
	return op{Client: 1, Key: "x", Kind: linearizability.Delete, Outcome: ok, Call: call, Return: ret}
}

// unacked returns o with an unknown outcome, as if its response had been lost.
func unacked(o op) op {
	o.Outcome = unknown
	return o
}

func get(mode, value string, version uint64, call, ret time.Duration) op {
	return op{
		Client: 2, Key: "x", Kind: linearizability.Get, Mode: mode, Found: value != "", Seen: value, SeenAt: version,
		Outcome: ok, Call: call, Return: ret,
	}
}

// servedBy marks a read as served by one incarnation of a server, with the time since its last contact
// with the leader.
func servedBy(server string, incarnation int, contact time.Duration, o op) op {
	o.ServedBy = server
	o.Life = incarnation
	o.Contact = contact
	o.KnownLeader = true
	return o
}

// withMaxStale sets the max_stale of a read.
func withMaxStale(limit time.Duration, o op) op {
	o.MaxStale = limit
	return o
}

func TestAgeIsTimeSinceValueWasOverwritten(t *testing.T) {
	for _, c := range []struct {
		name    string
		history []op
		want    time.Duration
	}{
		{"current value", []op{put("a", 0, 1), get("stale", "a", 5, 20, 21)}, 0},
		{"overwritten value", []op{put("a", 0, 1), put("b", 2, 10), get("stale", "a", 5, 20, 21)}, 10},
		{
			"value overwritten twice: the first time counts",
			[]op{put("a", 0, 1), put("b", 2, 10), put("c", 11, 15), get("stale", "a", 5, 20, 21)},
			10,
		},
		{
			"overwriting write not acknowledged before the read",
			[]op{put("a", 0, 1), put("b", 2, 30), get("stale", "a", 5, 20, 21)},
			0,
		},
		{
			"overwriting write never acknowledged",
			[]op{put("a", 0, 1), unacked(put("b", 2, 3)), get("stale", "a", 5, 20, 21)},
			0,
		},
		{
			"concurrent writes of unknown order",
			[]op{put("a", 0, 9), put("b", 0, 10), get("stale", "a", 5, 20, 21)},
			0,
		},
		{
			"concurrent writes ordered by their versions",
			[]op{put("a", 0, 9), put("b", 0, 10), get("stale", "b", 6, 11, 12), get("stale", "a", 5, 20, 21)},
			10,
		},
		{
			"concurrent writes in the other order",
			[]op{put("a", 0, 9), put("b", 0, 10), get("stale", "b", 4, 11, 12), get("stale", "a", 5, 20, 21)},
			2,
		},
		{"deleted value", []op{put("a", 0, 1), remove(2, 12), get("stale", "a", 5, 20, 21)}, 8},
		{"no entry, though there was a write", []op{put("a", 0, 4), get("stale", "", 0, 20, 21)}, 16},
		{"no entry after a delete", []op{put("a", 0, 4), remove(5, 6), get("stale", "", 0, 20, 21)}, 0},
		{
			"no entry, though it was written again",
			[]op{put("a", 0, 4), remove(5, 6), put("b", 7, 8), get("stale", "", 0, 20, 21)},
			12,
		},
		{
			"no entry, and a delete of unknown outcome",
			[]op{put("a", 0, 4), unacked(remove(5, 6)), put("b", 7, 8), get("stale", "", 0, 20, 21)},
			0,
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := versions.Measure(c.history)["stale"]
			if s.Age.Max != c.want || (s.Fresh == s.Reads) != (c.want == 0) {
				t.Errorf("Measure() = maximum age %v, %d of %d reads fresh; want maximum age %v, all fresh: %t",
					s.Age.Max, s.Fresh, s.Reads, c.want, c.want == 0)
			}
		})
	}
}

func TestOlderThan(t *testing.T) {
	overwritten := []op{put("a", 0, 1), put("b", 2, 100)}
	for _, c := range []struct {
		name string
		read op
		want int
	}{
		{"within the limit", get("default", "a", 5, 110, 111), 0},
		{"beyond the limit", get("default", "a", 5, 111, 112), 1},
		{"fresh", get("default", "b", 6, 999, 1000), 0},
		{"of another mode", get("stale", "a", 5, 999, 1000), 0},
	} {
		t.Run(c.name, func(t *testing.T) {
			if got := versions.OlderThan(append(overwritten, c.read), "default", 10); len(got) != c.want {
				t.Errorf("OlderThan() = %q, want length %d", got, c.want)
			}
		})
	}
}

func TestTooOld(t *testing.T) {
	history := func(o op) []op { return []op{put("a", 0, 1), put("b", 2, 100), o} }
	for _, c := range []struct {
		name    string
		history []op
		want    int
	}{
		{"age within LastContact", history(servedBy("s1", 1, 40, get("stale", "a", 5, 140, 141))), 0},
		{"age within LastContact plus lag", history(servedBy("s1", 1, 40, get("stale", "a", 5, 149, 150))), 0},
		{"age beyond LastContact plus lag", history(servedBy("s1", 1, 40, get("stale", "a", 5, 151, 152))), 1},
		{"from a server without a leader", history(get("stale", "a", 5, 999, 1000)), 1},
		{
			"within max_stale plus lag",
			history(withMaxStale(30, servedBy("s1", 1, 40, get("stale", "a", 5, 139, 140)))),
			0,
		},
		{
			"beyond max_stale plus lag",
			history(withMaxStale(30, servedBy("s1", 1, 40, get("stale", "a", 5, 141, 142)))),
			1,
		},
		{
			"within max_stale and beyond LastContact plus lag",
			history(withMaxStale(60, servedBy("s1", 1, 40, get("stale", "a", 5, 151, 152)))),
			1,
		},
		{"a default read", history(get("default", "a", 5, 999, 1000)), 0},
		{"a consistent read", history(get("consistent", "a", 5, 101, 102)), 1},
	} {
		t.Run(c.name, func(t *testing.T) {
			if got := versions.TooOld(c.history, 10); len(got) != c.want {
				t.Errorf("TooOld() = %q, want length %d", got, c.want)
			}
		})
	}
}

func TestOrder(t *testing.T) {
	s1 := func(value string, version uint64, call, ret time.Duration) op {
		return servedBy("s1", 1, 0, get("stale", value, version, call, ret))
	}
	for _, c := range []struct {
		name    string
		history []op
		want    string
	}{
		{"increasing versions", []op{s1("a", 5, 0, 1), s1("b", 6, 2, 3), s1("b", 6, 4, 5)}, ""},
		{"decreasing versions", []op{s1("b", 6, 0, 1), s1("a", 5, 2, 3)}, "went back"},
		{"concurrent reads in any order", []op{s1("b", 6, 0, 9), s1("a", 5, 2, 3)}, ""},
		{"on another server", []op{s1("b", 6, 0, 1), servedBy("s2", 1, 0, get("stale", "a", 5, 2, 3))}, ""},
		{"after the server restarted", []op{s1("b", 6, 0, 1), servedBy("s1", 2, 0, get("stale", "a", 5, 2, 3))}, ""},
		{"deleted value reappears", []op{s1("a", 5, 0, 1), s1("", 0, 2, 3), s1("a", 5, 4, 5)}, "went back"},
		{"deleted and written again", []op{s1("a", 5, 0, 1), s1("", 0, 2, 3), s1("b", 8, 4, 5)}, ""},
		{"concurrent reads of no entry and a value", []op{s1("", 0, 0, 9), s1("a", 5, 0, 9), s1("a", 5, 10, 11)}, ""},
		{
			"consistent reads from unknown servers",
			[]op{get("consistent", "b", 6, 0, 1), get("consistent", "a", 5, 2, 3)},
			"went back",
		},
		{
			"default reads from one server",
			[]op{servedBy("s1", 1, 0, get("default", "b", 6, 0, 1)),
				servedBy("s1", 1, 0, get("default", "a", 5, 2, 3))},
			"went back",
		},
		{
			"default reads from a restarted server",
			[]op{servedBy("s1", 1, 0, get("default", "b", 6, 0, 1)),
				servedBy("s1", 2, 0, get("default", "a", 5, 2, 3))},
			"",
		},
		{"default reads from unknown servers", []op{get("default", "b", 6, 0, 1), get("default", "a", 5, 2, 3)}, ""},
		{"one version with two values", []op{get("default", "a", 5, 0, 1), get("default", "b", 5, 0, 1)}, "had been a"},
		{"one value with two versions", []op{get("default", "a", 5, 0, 1), get("default", "a", 6, 2, 3)}, "had version 5"},
	} {
		t.Run(c.name, func(t *testing.T) {
			got := strings.Join(versions.Order(c.history), "\n")
			if (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
				t.Errorf("Order() = %q, want the substring %q (no violations if empty)", got, c.want)
			}
		})
	}
}

func TestDurableReportsLostWrites(t *testing.T) {
	last := func(value string, version uint64) op { return get("consistent", value, version, 90, 91) }
	for _, c := range []struct {
		name    string
		history []op
		lost    bool
	}{
		{"last write is read", []op{put("a", 0, 1), last("a", 5)}, false},
		{"overwritten", []op{put("a", 0, 1), put("b", 2, 3), last("b", 6)}, false},
		{
			"overwritten by an earlier write of unknown outcome",
			[]op{unacked(put("a", 0, 1)), put("b", 2, 3), last("a", 6)},
			false,
		},
		{"overwritten value is read", []op{put("a", 0, 1), put("b", 2, 3), last("a", 5)}, true},
		{"no entry", []op{put("a", 0, 1), last("", 0)}, true},
		{"deleted", []op{put("a", 0, 1), remove(2, 3), last("", 0)}, false},
		{"deleted value is read", []op{put("a", 0, 1), remove(2, 3), last("a", 5)}, true},
		{"unacknowledged write is missing", []op{put("a", 0, 1), unacked(put("b", 2, 3)), last("a", 5)}, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			d := versions.Durable(c.history)
			if (len(d.Lost) > 0) != c.lost || d.Keys != 1 || d.Acknowledged == 0 {
				t.Errorf("Durable() = %+v, want one key, acknowledged writes, and a lost write: %t", d, c.lost)
			}
		})
	}
}

func TestOfTransactions(t *testing.T) {
	steps := []linearizability.Step{
		{Verb: linearizability.StepCheckIndex, Key: "z", Index: 3},
		{Verb: linearizability.StepGet, Key: "y", Found: true, Seen: "y1", SeenAt: 4},
		{Verb: linearizability.StepSet, Key: "x", Value: "x1"},
		{Verb: linearizability.StepGet, Key: "x", Found: true, Seen: "x1", SeenAt: 5},
		{Verb: linearizability.StepSet, Key: "x", Value: "x2"},
		{Verb: linearizability.StepDelete, Key: "y"},
	}
	done := linearizability.Txn{Client: 1, Steps: steps, Done: true, Outcome: ok, Call: 2, Return: 3}
	var got []string
	for _, o := range versions.OfTransactions([]linearizability.Txn{done}) {
		got = append(got, fmt.Sprint(o.Kind, " ", o.Key, o.Value, o.Seen))
	}
	if want := []string{"get yy1", "put xx2", "delete y"}; !slices.Equal(got, want) {
		t.Errorf("OfTransactions() = %q, want %q", got, want)
	}
	done.Done = false
	failed := linearizability.Txn{Client: 1, Steps: steps, Outcome: linearizability.Failed, Call: 2, Return: 3}
	if got := versions.OfTransactions([]linearizability.Txn{done, failed}); got != nil {
		t.Errorf("OfTransactions(rolled back, failed) = %v, want none", got)
	}
}

// replicaHistory generates a history of a store with a replica: writes take effect at a random moment between
// call and return, and stale reads are served with a replication delay of lag.
func replicaHistory(t *rapid.T, lag time.Duration) []op {
	type logEntry struct {
		at    time.Duration
		value string
		index uint64
	}
	var log []logEntry
	var all []op
	var now time.Duration
	for i := range rapid.IntRange(1, 60).Draw(t, "ops") {
		now += time.Duration(rapid.IntRange(1, 9).Draw(t, "gap"))
		call := now - time.Duration(rapid.IntRange(0, 6).Draw(t, "before"))
		ret := now + time.Duration(rapid.IntRange(0, 6).Draw(t, "after"))
		switch rapid.IntRange(0, 4).Draw(t, "kind") {
		case 0:
			log = append(log, logEntry{now, fmt.Sprint("v", i), uint64(i + 1)})
			all = append(all, put(fmt.Sprint("v", i), call, ret))
		case 1:
			log = append(log, logEntry{now, "", 0})
			all = append(all, remove(call, ret))
		default:
			o := servedBy("s1", 1, 0, get("stale", "", 0, now, now))
			for _, w := range log {
				if w.at <= now-lag {
					o.Found = w.value != ""
					o.Seen = w.value
					o.SeenAt = w.index
				}
			}
			all = append(all, o)
		}
	}
	return all
}

func TestNoFalsePositivesForReplica(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		lag := time.Duration(rapid.IntRange(0, 30).Draw(t, "lag"))
		h := replicaHistory(t, lag)
		if got := versions.TooOld(h, lag); len(got) > 0 {
			t.Fatalf("TooOld() for a replica that is %v behind = %q, want none\n%+v", lag, got, h)
		}
		if got := versions.Order(h); len(got) > 0 {
			t.Fatalf("Order() for a monotonic replica = %q, want none\n%+v", got, h)
		}
	})
}
