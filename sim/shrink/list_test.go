package shrink_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"tribune/sim/shrink"
)

// fakeCase is a case to reduce.
type fakeCase struct {
	Seed    uint64
	Length  time.Duration
	Clients int
	Network string
}

func TestList(t *testing.T) {
	from := fakeCase{Seed: 2, Length: 8 * time.Second, Clients: 5, Network: "wan"}
	for name, test := range map[string]struct {
		list func(*shrink.List[fakeCase])
		want []string
	}{
		"shorter, not below the minimum": {
			func(l *shrink.List[fakeCase]) {
				l.Shorter(3*time.Second, func(c *fakeCase) *time.Duration { return &c.Length })
			},
			[]string{"faults for 4s: {2 4s 5 wan}", "faults for 6s: {2 6s 5 wan}", "faults for 7s: {2 7s 5 wan}"},
		},
		"half as many, and one fewer": {
			func(l *shrink.List[fakeCase]) { l.Halves("clients", 1, func(c *fakeCase) *int { return &c.Clients }) },
			[]string{"clients reduced to 2: {2 8s 2 wan}", "clients reduced to 4: {2 8s 4 wan}"},
		},
		"small numbers, each once": {
			func(l *shrink.List[fakeCase]) {
				for n := range 3 {
					l.Fewer("clients", 0, n, func(c *fakeCase, n int) { c.Clients = n })
				}
			},
			[]string{"clients reduced to 0: {2 8s 0 wan}", "clients reduced to 1: {2 8s 1 wan}"},
		},
		"none below the minimum": {
			func(l *shrink.List[fakeCase]) { l.Halves("clients", 5, func(c *fakeCase) *int { return &c.Clients }) },
			nil,
		},
		"defaults, where they differ": {
			func(l *shrink.List[fakeCase]) {
				l.Defaults(fakeCase{Clients: 5, Network: "lan"}, []shrink.Part[fakeCase]{
					{What: "default clients", Of: func(c *fakeCase) any { return &c.Clients }},
					{What: "default network", Of: func(c *fakeCase) any { return &c.Network }},
				})
			},
			[]string{"default network: {2 8s 5 lan}"},
		},
		"several seeds, its own first": {
			func(l *shrink.List[fakeCase]) {
				l.Seeds = 3
				l.Add("no clients", func(c *fakeCase) { c.Clients = 0 })
			},
			[]string{"no clients: {2 8s 0 wan}", "no clients, with seed 1: {1 8s 0 wan}",
				"no clients, with seed 3: {3 8s 0 wan}"},
		},
		"only valid cases, repaired": {
			func(l *shrink.List[fakeCase]) {
				l.Valid = func(c *fakeCase) bool {
					c.Network = "lan"
					return c.Clients > 0
				}
				l.Add("no clients", func(c *fakeCase) { c.Clients = 0 })
				l.Add("one client", func(c *fakeCase) { c.Clients = 1 })
			},
			[]string{"one client: {2 8s 1 lan}"},
		},
	} {
		l := shrink.List[fakeCase]{From: from, Seed: func(c *fakeCase) *uint64 { return &c.Seed }}
		test.list(&l)
		var got []string
		for _, smaller := range l.All {
			got = append(got, fmt.Sprintf("%s: %v", smaller.What, smaller.Case))
		}
		if !slices.Equal(got, test.want) {
			t.Errorf("%s: candidates = %q, want %q", name, got, test.want)
		}
	}
}
