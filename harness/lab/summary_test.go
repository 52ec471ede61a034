package lab

import "testing"

func TestSummaryIgnoresSkippedSubtests(t *testing.T) {
	const name = "TestA/lab/lab"
	for test, want := range map[string]bool{name: true, "TestA": true, name + "/slow": false, "TestA/la": false} {
		out := "=== RUN   " + test + "\nreason\n    --- SKIP: " + test + " (0.00s)\nPASS\n"
		if output, skipped := summary(out, name); output != "reason" || skipped != want {
			t.Errorf("summary(%q, %q) = %q, %t; want \"reason\", %t", out, name, output, skipped, want)
		}
	}
}
