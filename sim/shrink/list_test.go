package shrink_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"tribune/sim/shrink"
)

// run is a case to reduce.
type run struct {
	Seed    uint64
	Length  time.Duration
	Clients int
	Network string
}

func TestList(t *testing.T) {
	from := run{Seed: 2, Length: 8 * time.Second, Clients: 5, Network: "wan"}
	for name, c := range map[string]struct {
		list func(*shrink.List[run])
		want []string
	}{
		"shorter, not below the minimum": {
			func(l *shrink.List[run]) {
				l.Shorter(3*time.Second, func(r *run) *time.Duration { return &r.Length })
			},
			[]string{"faults for 4s: {2 4s 5 wan}", "faults for 6s: {2 6s 5 wan}", "faults for 7s: {2 7s 5 wan}"},
		},
		"half as many, and one less": {
			func(l *shrink.List[run]) { l.Halves("clients", 1, func(r *run) *int { return &r.Clients }) },
			[]string{"clients reduced to 2: {2 8s 2 wan}", "clients reduced to 4: {2 8s 4 wan}"},
		},
		"small numbers, each once": {
			func(l *shrink.List[run]) {
				for n := range 3 {
					l.Fewer("clients", 0, n, func(r *run, n int) { r.Clients = n })
				}
			},
			[]string{"clients reduced to 0: {2 8s 0 wan}", "clients reduced to 1: {2 8s 1 wan}"},
		},
		"none below the minimum": {
			func(l *shrink.List[run]) { l.Halves("clients", 5, func(r *run) *int { return &r.Clients }) }, nil,
		},
		"defaults, where they differ": {
			func(l *shrink.List[run]) {
				l.Defaults(run{Clients: 5, Network: "lan"}, []shrink.Part[run]{
					{What: "default clients", Of: func(r *run) any { return &r.Clients }},
					{What: "default network", Of: func(r *run) any { return &r.Network }},
				})
			},
			[]string{"default network: {2 8s 5 lan}"},
		},
		"several seeds, its own first": {
			func(l *shrink.List[run]) {
				l.Seeds = 3
				l.Add("no clients", func(r *run) { r.Clients = 0 })
			},
			[]string{"no clients: {2 8s 0 wan}", "no clients, with seed 1: {1 8s 0 wan}",
				"no clients, with seed 3: {3 8s 0 wan}"},
		},
		"only valid cases, repaired": {
			func(l *shrink.List[run]) {
				l.Valid = func(r *run) bool {
					r.Network = "lan"
					return r.Clients > 0
				}
				l.Add("no clients", func(r *run) { r.Clients = 0 })
				l.Add("one client", func(r *run) { r.Clients = 1 })
			},
			[]string{"one client: {2 8s 1 lan}"},
		},
	} {
		l := shrink.List[run]{From: from, Seed: func(r *run) *uint64 { return &r.Seed }}
		c.list(&l)
		var got []string
		for _, smaller := range l.All {
			got = append(got, fmt.Sprintf("%s: %v", smaller.What, smaller.Case))
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: candidates = %q, want %q", name, got, c.want)
		}
	}
}
