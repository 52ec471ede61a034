package ui

import (
	"cmp"
	"fmt"
	"net/http/httptest"
	"slices"
	"testing"

	"pgregory.net/rapid"
)

// TestPagerEqualsSortingAll compares the pager with the simple way, which keeps the whole list.
func TestPagerEqualsSortingAll(t *testing.T) {
	byFirstLetter := listing[string]{
		texts:   func(s string) []string { return []string{s[1:]} },
		compare: func(a, b string) int { return cmp.Compare(a[0], b[0]) },
	}
	rapid.Check(t, func(t *rapid.T) {
		items := rapid.SliceOfN(rapid.StringMatching(`[abc][xy][0-9]`), 0, 60).Draw(t, "items")
		offset := rapid.IntRange(0, 12).Draw(t, "offset")
		size := rapid.IntRange(1, 4).Draw(t, "size")
		v := &visit{Search: "x", request: httptest.NewRequest("GET", fmt.Sprint("/?offset=", offset), nil)}
		p := newPager(v, size, byFirstLetter)
		for _, item := range items {
			p.add(item)
		}

		matching := slices.DeleteFunc(items, func(s string) bool { return s[1] != 'x' })
		slices.SortStableFunc(matching, byFirstLetter.compare)
		want := matching[min(offset, len(matching)):min(offset+size, len(matching))]
		if got := p.page(); !slices.Equal(got.Items, want) || got.Total != len(matching) {
			t.Fatalf("page() = %q of %d, want %q of %d", got.Items, got.Total, want, len(matching))
		}
	})
}
