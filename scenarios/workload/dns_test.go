package workload

import "testing"

func TestVersionsHad(t *testing.T) {
	history := versions{{10, []string{"a"}}, {20, []string{"a", "b"}}, {30, []string{"a"}}, {40, []string{}}}
	for _, c := range []struct {
		name      string
		found     []string
		low, high uint64
		want      bool
	}{
		{"during the whole time", []string{"a"}, 12, 15, true},
		{"at the beginning", []string{"a"}, 12, 25, true},
		{"until just before", []string{"a"}, 20, 25, false},
		{"at the end", []string{"a", "b"}, 12, 20, true},
		{"only later", []string{"a", "b"}, 12, 19, false},
		{"for a moment", []string{"a", "b"}, 12, 35, true},
		{"before and again", []string{"a"}, 22, 30, true},
		{"never", []string{"b"}, 0, 50, false},
		{"no address, before the first version", []string{}, 0, 12, true},
		{"no address, and there was one", []string{}, 10, 12, false},
		{"no address, after the last version", []string{}, 45, 50, true},
	} {
		if got := history.had(c.found, c.low, c.high); got != c.want {
			t.Errorf("%s: had(%v, %d, %d) = %t, want %t", c.name, c.found, c.low, c.high, got, c.want)
		}
	}
}
