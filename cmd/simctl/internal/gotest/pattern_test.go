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
		{"", "AB", []test{{name: "TestA", run: "^TestA$"}, {name: "Example", run: "^Example$"}}},
		{"A$/x/y", "none", []test{{name: "TestA", run: "^TestA$/x/y"}}},
		{"AB/x|Ex|AB/y", "none", []test{{name: "TestAB", run: "^TestAB$/x|^TestAB$/y"}, {name: "Example", run: "^Example$"}}},
		{"AB/x|B", "/slow", []test{{name: "TestAB", run: "^TestAB$", skip: "^TestAB$/slow"}}},
		{`(B|/)$/[/|]\|`, "none", []test{{name: "TestAB", run: `^TestAB$/[/|]\|`}}},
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
