package leader

import (
	"testing"
	"time"

	"tribune/impl/api"
)

func TestAbsence(t *testing.T) {
	start := time.Now()
	c := newCensus(72 * time.Hour)
	c.record([]api.Member{{Name: "known"}})
	for _, step := range []struct {
		after time.Duration
		name  string
		want  absence
	}{
		{0, "known", removed},
		{0, "KNOWN", removed}, // the catalog ignores case
		{0, "stranger", unclear},
		{59 * time.Second, "stranger", unclear},
		{time.Minute, "stranger", dead},
		{71 * time.Hour, "stranger", dead},
		{72 * time.Hour, "stranger", removed},
	} {
		if got := c.absence(step.name, start.Add(step.after)); got != step.want {
			t.Errorf("%s after %v: %d, want %d", step.name, step.after, got, step.want)
		}
	}
	c.record([]api.Member{{Name: "stranger"}})
	if got := c.absence("stranger", start); got != removed {
		t.Errorf("named at last, and then not any more: %d", got)
	}
	c.forget("stranger")
	if got := c.absence("stranger", start); got != unclear {
		t.Errorf("absence() of an unknown name = %d, want unclear", got)
	}
}
