package lab

import (
	"slices"
	"testing"
)

func TestSummaryIgnoresSkippedSubtests(t *testing.T) {
	const name = "TestA/lab/lab"
	for test, want := range map[string]bool{name: true, "TestA": true, name + "/slow": false, "TestA/la": false} {
		out := "=== RUN   " + test + "\nreason\n    --- SKIP: " + test + " (0.00s)\nPASS\n"
		if output, skipped := summary(out, name); output != "reason" || skipped != want {
			t.Errorf("summary(%q, %q) = %q, %t; want \"reason\", %t", out, name, output, skipped, want)
		}
	}
}

func TestChildArgs(t *testing.T) {
	parent := []string{"x.test", "-test.run", "TestA", "-test.v", "-test.short", "-test.count=2", "-custom"}
	want := []string{"x.test", "-test.run=^TestA$", "-test.v", "-test.short", "-custom"}
	if got := childArgs("TestA", parent); !slices.Equal(got, want) {
		t.Errorf("childArgs(TestA, %q) = %q, want %q", parent, got, want)
	}
}
