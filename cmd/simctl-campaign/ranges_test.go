package main

import (
	"slices"
	"testing"

	"pgregory.net/rapid"
)

func TestRangesAreASet(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var r ranges
		var model []uint64
		var last uint64
		t.Repeat(map[string]func(*rapid.T){
			"push": func(t *rapid.T) {
				last += rapid.Uint64Range(1, 2).Draw(t, "step")
				r.push(last)
				model = append(model, last)
			},
			"remove": func(t *rapid.T) {
				n := rapid.Uint64Range(0, last+1).Draw(t, "number")
				if got, want := r.remove(n), slices.Contains(model, n); got != want {
					t.Fatalf("remove(%d) = %v, want %v", n, got, want)
				}
				model = slices.DeleteFunc(model, func(m uint64) bool { return m == n })
			},
			"": func(t *rapid.T) {
				if got := slices.Collect(r.all()); !slices.Equal(got, model) || r.size() != uint64(len(model)) {
					t.Fatalf("%v: size() = %d, all() = %v; want %d and %v", r, r.size(), got, len(model), model)
				}
			},
		})
	})
}
