package linearizability_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"tribune/linearizability"
)

type op = linearizability.Op

const (
	ok      = linearizability.OK
	unknown = linearizability.Unknown

	holds    = linearizability.Holds
	violated = linearizability.Violated
)

func TestVerdicts(t *testing.T) {
	put := func(client int, value string, call, ret time.Duration) op {
		return op{Client: client, Kind: linearizability.Put, Value: value, Outcome: ok, Call: call, Return: ret}
	}
	get := func(client int, value string, index uint64, call, ret time.Duration) op {
		return op{
			Client: client, Kind: linearizability.Get, Found: value != "", Seen: value, SeenAt: index, Outcome: ok, Call: call,
			Return: ret,
		}
	}
	cas := func(client int, value string, index uint64, swapped bool, call, ret time.Duration) op {
		return op{
			Client: client, Kind: linearizability.CAS, Value: value, Index: index, Done: swapped, Outcome: ok,
			Call: call, Return: ret,
		}
	}
	loseResponse := func(o op) op {
		o.Outcome = unknown
		return o
	}
	for _, c := range []struct {
		name    string
		history []op
		want    linearizability.Verdict
	}{
		{"a read returns the last write", []op{put(1, "a", 0, 1), get(2, "a", 5, 2, 3)}, holds},
		{"a read misses a completed write", []op{put(1, "a", 0, 1), get(2, "", 0, 2, 3)}, violated},
		{"a read returns an older value than the read before it", []op{
			put(1, "a", 0, 1), put(1, "b", 2, 9), get(2, "b", 6, 3, 4), get(2, "a", 5, 5, 6),
		},
			violated},
		{"a write with an unknown outcome takes effect late",
			[]op{loseResponse(put(1, "a", 0, 1)), get(2, "", 0, 2, 3), get(2, "a", 5, 4, 5)}, holds},
		{"a write with an unknown outcome never takes effect",
			[]op{loseResponse(put(1, "a", 0, 1)), get(2, "", 0, 2, 3)}, holds},
		{"a write with an unknown outcome takes effect and disappears",
			[]op{loseResponse(put(1, "a", 0, 1)), get(2, "a", 5, 2, 3), get(2, "", 0, 4, 5)}, violated},
		{"a CAS with the current index", []op{put(1, "a", 0, 1), get(1, "a", 5, 2, 3), cas(1, "b", 5, true, 4, 5)},
			holds},
		{"a CAS takes effect with an old index",
			[]op{put(1, "a", 0, 1), get(1, "a", 5, 2, 3), put(2, "b", 4, 5), get(2, "b", 6, 6, 7), cas(1, "c", 5, true, 8, 9)},
			violated},
		{"two successful CAS from one index",
			[]op{put(1, "a", 0, 1), get(1, "a", 5, 2, 3), cas(1, "b", 5, true, 4, 9), cas(2, "c", 5, true, 4, 9)}, violated},
		{"one index with two values", []op{put(1, "a", 0, 1), get(1, "a", 5, 2, 3), put(1, "b", 4, 5), get(1, "b", 5, 6, 7)},
			violated},
		{"an index decreases", []op{put(1, "a", 0, 1), get(1, "a", 5, 2, 3), put(1, "b", 4, 5), get(1, "b", 4, 6, 7)},
			violated},
		{"one of two clients creates a key", []op{cas(1, "a", 0, true, 0, 1), cas(2, "b", 0, false, 2, 3)}, holds},
		{"both clients create a key", []op{cas(1, "a", 0, true, 0, 1), cas(2, "b", 0, true, 2, 3)}, violated},
	} {
		t.Run(c.name, func(t *testing.T) {
			if got := linearizability.Check(c.history, linearizability.DefaultBudget).Verdict; got != c.want {
				t.Errorf("Check() = %s, want %s", got, c.want)
			}
		})
	}
}

// history generates a history of a correct register: each operation takes effect at a random moment
// between its call and its return.
func history(t *rapid.T) []op {
	type entry struct {
		value  string
		index  uint64
		exists bool
	}
	state := map[string]entry{}
	var all []op
	var now time.Duration
	for i := range rapid.IntRange(1, 60).Draw(t, "ops") {
		key := rapid.SampledFrom([]string{"x", "y"}).Draw(t, "key")
		now += time.Duration(rapid.IntRange(1, 5).Draw(t, "gap"))
		o := op{
			Client: i, Key: key, Outcome: ok,
			Kind: rapid.SampledFrom([]linearizability.Kind{
				linearizability.Get, linearizability.Put, linearizability.CAS, linearizability.Delete,
			}).Draw(t, "kind"),
			Call:   now - time.Duration(rapid.IntRange(0, 8).Draw(t, "before")),
			Return: now + time.Duration(rapid.IntRange(0, 8).Draw(t, "after")),
		}
		s := state[key]
		value := fmt.Sprint("v", i)
		next := entry{value, uint64(i + 10), true}
		switch o.Kind {
		case linearizability.Get:
			o.Found, o.Seen = s.exists, s.value
			if s.exists {
				o.SeenAt = s.index
			}
		case linearizability.Put:
			o.Value = value
			state[key] = next
		case linearizability.Delete:
			state[key] = entry{}
		case linearizability.CAS:
			o.Value, o.Index = value, s.index
			if rapid.Bool().Draw(t, "wrong") {
				o.Index += 1000
			}
			if o.Done = o.Index == s.index; o.Done {
				state[key] = next
			}
		}
		if o.Kind != linearizability.Get && rapid.IntRange(0, 9).Draw(t, "lost") == 0 {
			o.Outcome, o.Done = unknown, false
		}
		all = append(all, o)
	}
	return all
}

func TestRegisterIsLinearizable(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		h := history(t)
		if r := linearizability.Check(h, linearizability.DefaultBudget); r.Verdict != linearizability.Holds {
			t.Fatalf("Check() of a correct history = %s (violated keys: %v), want holds\n%+v", r.Verdict, r.Keys, h)
		}
	})
}

func TestReadOfUnwrittenValueIsViolation(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		h := history(t)
		h = append(h, op{
			Client: 999, Key: "x", Kind: linearizability.Get, Found: true, Seen: "unwritten", Outcome: ok, Call: 1e6,
			Return: 1e6 + 1,
		})
		if r := linearizability.Check(h, linearizability.DefaultBudget); r.Verdict != linearizability.Violated {
			t.Fatalf("Check() with a read of an unwritten value = %s, want violated", r.Verdict)
		}
	})
}

// hardHistory returns a history that needs a long search: many concurrent writes, and at the end a CAS that
// succeeds as if the key did not exist.
func hardHistory(writes int) []op {
	var all []op
	for i := range writes {
		all = append(all, op{
			Client: i, Key: "x", Kind: linearizability.Put, Value: fmt.Sprint("v", i), Outcome: ok, Call: 0, Return: 100,
		})
	}
	return append(all, op{
		Client: 999, Key: "x", Kind: linearizability.CAS, Value: "first", Done: true, Outcome: ok, Call: 200,
		Return: 201,
	})
}

func TestSearchStopsAtItsBudget(t *testing.T) {
	for range 2 {
		if r := linearizability.Check(hardHistory(30), 10_000); r.Verdict != linearizability.Undecided {
			t.Errorf("Check() with too small a budget = %s, want undecided", r.Verdict)
		}
	}
	if r := linearizability.Check(hardHistory(6), 100_000); r.Verdict != linearizability.Violated {
		t.Errorf("Check() with a sufficient budget = %s, want violated", r.Verdict)
	}
}

func TestStaleReadNeedsNoSearch(t *testing.T) {
	h := append(hardHistory(30)[:30],
		op{Key: "x", Kind: linearizability.Put, Value: "new", Outcome: ok, Call: 200, Return: 201},
		op{Key: "x", Kind: linearizability.Get, Found: true, Seen: "v3", Outcome: ok, Call: 202, Return: 203})
	if r := linearizability.Check(h, 1); r.Verdict != linearizability.Violated {
		t.Errorf("Check() of a stale read, with a budget of one step = %s, want violated", r.Verdict)
	}
}

// The search tries the write that was called first, and learns only after the reads that it took effect last.
func TestWaitingReadsKeepTheSearchShort(t *testing.T) {
	for _, first := range []op{{Kind: linearizability.Put, Value: "a"}, {Kind: linearizability.Delete}} {
		first.Outcome = ok
		first.Return = 1000
		h := []op{first, {Kind: linearizability.Put, Value: "b", Outcome: ok, Call: 500, Return: 1000}}
		get := op{Kind: linearizability.Get, Found: first.Value != "", Seen: first.Value, Outcome: ok}
		for i := range time.Duration(200) {
			get.Call, get.Return = 1+i, 1000+i
			h = append(h, get)
		}
		get.Call, get.Return = 2000, 2001
		if r := linearizability.Check(append(h, get), 1000); r.Verdict != linearizability.Holds {
			t.Errorf("Check() of 200 reads that wait with a %s = %s, want holds", first.Kind, r.Verdict)
		}
	}
}

func TestVisualizationShowsViolatedKey(t *testing.T) {
	h := append(hardHistory(30), // key x stays undecided
		op{Client: 1, Key: "y", Kind: linearizability.Put, Value: "y1", Outcome: ok, Call: 0, Return: 1},
		op{Client: 1, Key: "y", Kind: linearizability.Get, Found: true, Seen: "another", Outcome: ok, Call: 2, Return: 3})
	if page := linearizability.Check(h, 10_000).Visualization(); !strings.Contains(page, "another at 0") {
		t.Error("Visualization() does not contain \"another at 0\", want it to show the read of the violated key y")
	}
}

func BenchmarkSearch(b *testing.B) {
	for b.Loop() {
		linearizability.Check(hardHistory(30), 1_000_000)
	}
}
