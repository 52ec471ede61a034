package verdict

import (
	"testing"
	"time"

	"tribune/scenarios/spec"
	"tribune/sim/exercise"
)

func TestSeverityOfAStall(t *testing.T) {
	for _, c := range []struct {
		expected               string
		strict, ledFromOutside bool
		want                   exercise.Severity
	}{
		{"", false, false, exercise.Warning},
		{"", false, true, exercise.Warning},
		{"", true, true, exercise.Failure},
		{spec.Holds, false, false, exercise.Failure},
		{spec.Holds, false, true, exercise.Note},
		{spec.Either, true, false, exercise.Note},
		{spec.Violated, true, false, ""},
	} {
		r := Result{Progress: Progress{Stalls: []Stall{{LedFromOutside: c.ledFromOutside}}}}
		r.CheckProgress(spec.Scenario{Strict: c.strict, Checks: spec.Checks{Progress: c.expected}})
		var got exercise.Severity
		if gaps := r.Exercised.Gaps; len(gaps) > 0 {
			got = gaps[0].Severity
		}
		if len(r.Verdicts) > 0 && !r.OK() {
			got = exercise.Failure
		}
		if got != c.want {
			t.Errorf("CheckProgress() with %+v gives the severity %q", c, got)
		}
	}
}

func TestStallNamesServersPeriodAndLeader(t *testing.T) {
	got := Stall{Servers: []string{"s2", "s3"}, From: time.Second, To: time.Minute, Leaders: []string{"s2"}}.String()
	want := "no write succeeded from 1.0 s to 60.0 s, although clients asked a sound majority (s2, s3); the leader was s2"
	if got != want {
		t.Errorf("String() = %q, want %q", got, want)
	}
}
