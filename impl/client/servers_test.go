package client

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"
)

func TestServersMatchModel(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		s := servers{lastShuffle: time.Now()}
		names := []string{"a", "b", "c", "d"}
		var usable []string
		rt.Repeat(map[string]func(*rapid.T){
			"set": func(rt *rapid.T) {
				usable = rapid.SliceOfNDistinct(rapid.SampledFrom(names), 0, 4, rapid.ID).Draw(rt, "usable")
				before := slices.Clone(s.list)
				s.set(usable)
				kept := slices.DeleteFunc(before, func(a string) bool { return !slices.Contains(usable, a) })
				order := slices.DeleteFunc(slices.Clone(s.list), func(a string) bool { return !slices.Contains(kept, a) })
				if !slices.Equal(kept, order) {
					rt.Fatalf("order of the remaining servers after set() = %v, want %v", order, kept)
				}
			},
			"markFailed": func(rt *rapid.T) {
				a := rapid.SampledFrom(names).Draw(rt, "server")
				s.markFailed(a)
				if slices.Contains(usable, a) && s.list[len(s.list)-1] != a {
					rt.Fatalf("after markFailed(%s): list = %v, want that server last", a, s.list)
				}
			},
			"prefer": func(rt *rapid.T) {
				a := rapid.SampledFrom(names).Draw(rt, "server")
				s.prefer(a)
				if slices.Contains(usable, a) && s.pick() != a {
					rt.Fatalf("after prefer(%s): list = %v, want that server first", a, s.list)
				}
			},
			"": func(rt *rapid.T) {
				got := slices.Sorted(slices.Values(s.list))
				want := slices.Sorted(slices.Values(usable))
				if !slices.Equal(got, want) || s.count() != len(want) {
					rt.Fatalf("list = %v, count() = %d; want %v, %d", got, s.count(), want, len(want))
				}
				if first := s.pick(); len(want) == 0 && first != "" || len(want) > 0 && first != s.list[0] {
					rt.Fatalf("pick() = %q, want the first of %v", first, s.list)
				}
			},
		})
	})
}

func TestServersAreRebalanced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var s servers
		s.set([]string{"a", "b", "c"})
		picked := map[string]bool{}
		for range 60 {
			first := s.pick()
			time.Sleep(rebalanceInterval / 2)
			if next := s.pick(); next != first && len(picked) == 0 {
				t.Errorf("pick() within the interval = %s, want still %s", next, first)
			}
			picked[first] = true
			time.Sleep(rebalanceInterval)
		}
		if len(picked) != 3 {
			t.Errorf("pick() returned only %v in three hours, want all three servers", picked)
		}
	})
}

func TestAbandonedRequests(t *testing.T) {
	for _, c := range []struct {
		name        string
		wait        time.Duration // of a blocking query
		timeout     time.Duration // of the program
		servesSome  bool
		wantChanges int
	}{
		{"a server that serves none", 0, 3 * time.Second, false, 20},
		{"a program with a short timeout", 0, 100 * time.Millisecond, false, 2},
		{"an overloaded server that serves some", 0, 3 * time.Second, true, 0},
		{"blocking queries that are not due", time.Minute, 3 * time.Second, false, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			var s servers
			s.set([]string{"a", "b", "c"})
			changes := 0
			for range 20 {
				address := s.pick()
				due := time.Now().Add(c.wait)
				time.Sleep(c.timeout)
				if c.servesSome {
					s.markServing(address)
				}
				s.markAbandoned(address, due)
				if s.pick() != address {
					changes++
				}
			}
			if changes != c.wantChanges {
				t.Errorf("%s: 20 calls of markAbandoned changed the server %d times, want %d", c.name, changes, c.wantChanges)
			}
		})
	}
}
