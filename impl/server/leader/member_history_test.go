package leader

import (
	"testing"
	"time"

	"tribune/impl/api"
)

func TestAbsence(t *testing.T) {
	start := time.Now()
	c := newMemberHistory(72 * time.Hour)
	record := func(members ...api.Member) listNumber {
		_, number := c.record(func() []api.Member { return members })
		return number
	}
	record(api.Member{Name: "known"})
	empty := record()
	for _, step := range []struct {
		after time.Duration
		name  string
		want  absence
	}{
		{0, "known", removed},
		{0, "KNOWN", removed}, // the catalog ignores case
		{0, "new", undecided},
		{59 * time.Second, "new", undecided},
		{time.Minute, "new", dead},
		{71 * time.Hour, "new", dead},
		{72 * time.Hour, "new", removed},
	} {
		if got := c.absence(step.name, empty, start.Add(step.after)); got != step.want {
			t.Errorf("absence(%s) after %v = %d, want %d", step.name, step.after, got, step.want)
		}
	}
	record(api.Member{Name: "new"})
	if got := c.absence("new", empty, start); got != undecided {
		t.Errorf("absence() from a list that is older than the node's arrival = %d, want undecided", got)
	}
	empty = record()
	if got := c.absence("new", empty, start); got != removed {
		t.Errorf("absence() of a node that was listed in between = %d, want removed", got)
	}
	c.forget("new")
	if got := c.absence("new", empty, start); got != undecided {
		t.Errorf("absence() after forget() = %d, want undecided", got)
	}
}
