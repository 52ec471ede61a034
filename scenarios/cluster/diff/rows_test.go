package diff

import (
	"sync/atomic"
	"testing"
)

func TestLost(t *testing.T) {
	type row struct {
		ID       string
		TTL      int
		compiled func()
		memo     atomic.Value
	}
	read := &row{ID: "a", TTL: 1, compiled: func() {}}
	read.memo.Store(1)
	before := []any{read, &row{ID: "b"}}
	for _, c := range []struct {
		after []any
		want  string
	}{
		{[]any{&row{ID: "a", TTL: 1, compiled: func() {}}, &row{ID: "added"}, &row{ID: "b"}}, ""},
		{nil, `table t, row ID="a" exists before but not after`},
		{before[:1], `table t, row ID="b" exists before but not after`},
		{[]any{&row{ID: "a"}}, `table t, row ID="a", field TTL is 1 before and 0 after`},
		{[]any{&row{ID: "a", TTL: 1}}, `table t, row ID="a", field compiled is not set both before and after`},
	} {
		if got := Lost("t", Side{"before", before}, Side{"after", c.after}); got != c.want {
			t.Errorf("Lost() = %q, want %q", got, c.want)
		}
	}
}
