package image

import (
	"slices"
	"testing"
)

func TestSplitPadding(t *testing.T) {
	var unsorted []symbol
	for i := range uintptr(maxDescents + 1) {
		unsorted = append(unsorted, symbol{addr: 256 + 64*i, size: 32 - i})
	}
	for _, c := range []struct {
		name    string
		symbols []symbol
		gap     addrRange
		want    bool
	}{
		{"after a shared variable", []symbol{{0, 40, false}, {64, 40, true}}, addrRange{40, 64}, true},
		{"after a per-process variable", []symbol{{0, 40, true}, {64, 40, false}}, addrRange{40, 64}, false},
		{"as large as the variable before", []symbol{{0, 16, false}, {32, 24, false}}, addrRange{16, 32}, false},
		{"beyond any alignment", []symbol{{0, 64, false}, {96, 64, false}}, addrRange{64, 96}, false},
		{"before a smaller variable", []symbol{{0, 40, false}, {64, 32, false}}, addrRange{40, 64}, false},
		{"before an unnamed variable", []symbol{{0, 40, false}, {64, 40, false}}, addrRange{40, 48}, false},
		{"after the last variable", []symbol{{0, 40, false}}, addrRange{40, 64}, false},
		{"in an unsorted section", append([]symbol{{0, 40, false}, {64, 40, true}}, unsorted...), addrRange{40, 64}, false},
	} {
		wantPadding, wantRest := []symbol(nil), []addrRange{c.gap}
		if c.want {
			wantPadding, wantRest = []symbol{{addr: c.gap.from, size: c.gap.to - c.gap.from}}, nil
		}
		padding, rest := splitPadding([]addrRange{c.gap}, []addrRange{{0, 4096}}, c.symbols)
		if !slices.Equal(padding, wantPadding) || !slices.Equal(rest, wantRest) {
			t.Errorf("splitPadding(a gap %s) = %v, %v; want %v, %v", c.name, padding, rest, wantPadding, wantRest)
		}
	}
}

func TestIsTypeCache(t *testing.T) {
	for name, want := range map[string]bool{
		"net/http..typeAssert.3": true, "main..interfaceSwitch.0": true, "main.typeAssert": false, "main..inittask": false,
	} {
		if got := isTypeCache(name); got != want {
			t.Errorf("isTypeCache(%q) = %t, want %t", name, got, want)
		}
	}
}
