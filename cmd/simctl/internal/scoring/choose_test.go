package scoring

import (
	"slices"
	"testing"

	"tribune/cmd/simctl/internal/mutate"
)

func TestChoosePrefersRunsThatReachRareCodeInTheFile(t *testing.T) {
	m := Measurement{MaxRuns: 4}
	for _, file := range []string{"wan.go", "wan.go", "wan.go", "wan.go", "kv.go"} {
		m.All = append(m.All, mutate.Mutant{File: file})
	}
	for _, run := range []struct {
		name string
		hits []uint64
	}{
		{"idle", []uint64{9, 0, 0, 0, 0}},
		{"busy", []uint64{900, 0, 0, 0, 0}},
		{"keys", []uint64{9, 0, 0, 0, 1}},
		{"failover", []uint64{9, 1, 1, 0, 0}},
		{"failover again", []uint64{9, 1, 1, 0, 0}},
		{"federation", []uint64{9, 0, 0, 1, 0}},
	} {
		m.passed = append(m.passed, baseline{Run{File: run.name}, Trial{Events: 1, Reached: run.hits, Changed: run.hits}})
	}
	var got []string
	for _, b := range m.choose(0, m.passed) {
		got = append(got, b.File)
	}
	if want := []string{"failover", "federation", "failover again", "busy"}; !slices.Equal(got, want) {
		t.Errorf("choose() for a mutant in wan.go = %q, want %q", got, want)
	}
}
