package memory

import (
	"context"
	"slices"
	"strings"
	"testing"

	"tribune/impl/api"
	"tribune/impl/fault"
)

func TestSizeFindsAllContent(t *testing.T) {
	const n = 100_000
	long := strings.Repeat("x", n)
	for _, v := range []any{
		&api.KVResponse{Entries: []*api.DirEntry{nil, {Value: []byte(long)}}},
		api.KVKeysResponse{Keys: []string{long}},
		api.ServicesResponse{Services: map[string][]string{"web": {long}}},
		[]api.CheckServiceNode{{Node: &api.Node{Meta: map[string]string{"k": long}}}},
		map[string]any{"nil": nil, "list": []any{long}},
		make([]uint64, n/8),
	} {
		if got := Size(v); got < n || got > n+1000 {
			t.Errorf("Size(%T with %d bytes) = %d, want at most 1000 more", v, n, got)
		}
	}
}

func TestBudget(t *testing.T) {
	var b Budget
	mebibyte := [][]byte{make([]byte, 1<<20)}
	charge := func(ctx context.Context, n int, wantBusy bool) {
		t.Helper()
		if err := Charge(ctx, slices.Repeat(mebibyte, n)); (fault.Of(err) == fault.Busy) != wantBusy {
			t.Errorf("Charge(%d MiB) = %v, want fault.Busy: %t", n, err, wantBusy)
		}
	}
	first, releaseFirst := b.Open(t.Context())
	second, releaseSecond := b.Open(t.Context())
	defer releaseSecond()
	charge(first, 600, false) // alone
	charge(second, 1, false)  // not large
	charge(second, 3, true)
	charge(Exempt(second), 3, false)
	charge(first, 300, false) // in place of the 600
	charge(second, 200, false)
	charge(second, 300, true)
	releaseFirst()
	charge(first, 300, false) // too late to count
	charge(second, 300, false)
}
