package workload

import "testing"

func TestVersionsHad(t *testing.T) {
	history := versions{{10, []string{"a"}}, {20, []string{"a", "b"}}, {30, []string{"a"}}, {40, []string{}}}
	for _, c := range []struct {
		name               string
		found              []string
		minIndex, maxIndex uint64
		want               bool
	}{
		{"matches the whole range", []string{"a"}, 12, 15, true},
		{"matches at the start of the range", []string{"a"}, 12, 25, true},
		{"replaced at the start of the range", []string{"a"}, 20, 25, false},
		{"matches at the end of the range", []string{"a", "b"}, 12, 20, true},
		{"matches only after the range", []string{"a", "b"}, 12, 19, false},
		{"matches in the middle of the range", []string{"a", "b"}, 12, 35, true},
		{"matches before the range and at its end", []string{"a"}, 22, 30, true},
		{"matches no version", []string{"b"}, 0, 50, false},
		{"no address, before the first version", []string{}, 0, 12, true},
		{"no address, but the service had one", []string{}, 10, 12, false},
		{"no address, after the last version", []string{}, 45, 50, true},
	} {
		if got := history.had(c.found, c.minIndex, c.maxIndex); got != c.want {
			t.Errorf("%s: had(%v, %d, %d) = %t, want %t", c.name, c.found, c.minIndex, c.maxIndex, got, c.want)
		}
	}
}
