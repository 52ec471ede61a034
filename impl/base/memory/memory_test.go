package memory

import (
	"context"
	"slices"
	"strings"
	"testing"

	"tribune/impl/api"
	"tribune/impl/base/fault"
	"tribune/impl/base/sizes"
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

func TestSharedResultCountsOnceUntilItsLastReaderEnds(t *testing.T) {
	var b Budget
	shared := &Result{2 * sizes.Default().Responses}
	var releases []func()
	for i := range 3 {
		ctx, release := b.Open(t.Context())
		releases = append(releases, release)
		if err := Share(ctx, shared); err != nil {
			t.Fatalf("Share() for reader %d = %v, want nil", i, err)
		}
	}
	other, _ := b.Open(t.Context())
	for i, release := range releases {
		release()
		left := len(releases) - 1 - i
		if err := Share(other, &Result{2 * Large}); (err == nil) != (left == 0) {
			t.Errorf("Share(another result) beside %d readers = %v, want an error only beside readers", left, err)
		}
	}
}

func TestMediumResultsAddUp(t *testing.T) {
	var b Budget
	fitting := sizes.Default().Responses / Large
	for i := range fitting + 1 {
		ctx, _ := b.Open(t.Context())
		if err := Share(ctx, &Result{Large}); (err == nil) != (i < fitting) {
			t.Fatalf("Share() beside %d results = %v, want room for %d", i, err, fitting)
		}
	}
}

func TestRequestAboveTheLimitIsHandledAlone(t *testing.T) {
	intake := Intake{Limit: 4 << 10}
	large, other := intake.Begin(), intake.Begin()
	if err := large.Grow(1 << 20); err != nil {
		t.Fatalf("Grow(1 MiB) in an empty intake of 4 KiB = %v, want nil", err)
	}
	if err := other.Grow(1 << 10); err != nil {
		t.Errorf("Grow(1 KiB) in a full intake = %v, want nil", err)
	}
	if err := other.Grow(1); fault.Of(err) != fault.Busy {
		t.Errorf("Grow() beyond 1 KiB in a full intake = %v, want fault.Busy", err)
	}
	large.End()
	if err := other.Grow(1); err != nil {
		t.Errorf("Grow() after the end of the large request = %v, want nil", err)
	}
}
