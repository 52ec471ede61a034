package harness

import (
	"slices"
	"testing"

	"tribune/linearizability"
)

func TestUncheckedWritesOfShortHistories(t *testing.T) {
	write := linearizability.Op{Kind: "PUT", Key: "/x", Value: "v", Outcome: linearizability.OK, Done: true}
	otherRead := linearizability.Op{Kind: "GET", Key: "/y", Outcome: linearizability.OK}
	for _, c := range []struct {
		writes, reads int
		want          bool
	}{
		{0, 0, false},
		{1, 0, true},
		{9, 1, false},
		{10, 1, true},
	} {
		writes := slices.Repeat([]linearizability.Op{write}, c.writes)
		reads := slices.Repeat([]linearizability.Op{otherRead}, c.reads)
		if got := hasOnlyUncheckedWrites(slices.Concat(writes, reads)); got != c.want {
			t.Errorf("hasOnlyUncheckedWrites(%d writes, %d reads of another key) = %t, want %t", c.writes, c.reads, got, c.want)
		}
	}
}
