package harness

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"tribune/sim/nemesis"
)

func TestDisksRefuseReadsAndWritesOnlyOnRequest(t *testing.T) {
	for _, c := range []struct {
		mix  nemesis.Mix
		want []string
	}{
		{nemesis.Mix{}, []string{"disk-error"}},
		{nemesis.Mix{DiskOperations: []string{"read", "write"}}, []string{"disk-error read", "disk-error write"}},
		{nemesis.Mix{Kinds: []string{"disk-read-only"}}, []string{"disk-read-only"}},
	} {
		seen := map[string]bool{}
		for _, generated := range generatedCases(t, Bounds{}, func(s *System) { s.Faults = c.mix }) {
			for _, f := range generated.Faults {
				if f.Kind == nemesis.DiskError || f.Kind == nemesis.DiskReadOnly {
					seen[strings.TrimSpace(f.Kind+" "+f.Operation)] = true
				}
			}
		}
		if got := slices.Sorted(maps.Keys(seen)); !slices.Equal(got, c.want) {
			t.Errorf("with the kinds %q and the operations %q, the cases have %q, want %q", c.mix.Kinds, c.mix.DiskOperations,
				got, c.want)
		}
	}
}
