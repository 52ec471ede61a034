package gotest

import (
	"slices"
	"testing"
)

func TestSelectTests(t *testing.T) {
	names := []string{"TestA", "TestAB", "Example"}
	for _, c := range []struct {
		run, skip string
		want      []test
	}{
		{"", "AB", []test{{"TestA", "^TestA$", ""}, {"Example", "^Example$", ""}}},
		{"A$/x/y", "none", []test{{"TestA", "^TestA$/x/y", ""}}},
		{"AB/x|Ex|AB/y", "none", []test{{"TestAB", "^TestAB$/x|^TestAB$/y", ""}, {"Example", "^Example$", ""}}},
		{"AB/x|B", "/slow", []test{{"TestAB", "^TestAB$", "^TestAB$/slow"}}},
		{`(B|/)$/[/|]\|`, "none", []test{{"TestAB", `^TestAB$/[/|]\|`, ""}}},
	} {
		run, errRun := parsePattern("run", c.run)
		skip, errSkip := parsePattern("skip", c.skip)
		if got := selectTests(names, run, skip); errRun != nil || errSkip != nil || !slices.Equal(got, c.want) {
			t.Errorf("-run %q -skip %q selects %q (errors: %v, %v), want %q", c.run, c.skip, got, errRun, errSkip, c.want)
		}
	}
	if _, err := parsePattern("run", "A/("); err == nil {
		t.Error("parsePattern(A/() succeeds, want an error")
	}
}
