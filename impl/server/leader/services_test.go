package leader

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"tribune/impl/api"
)

// TestCriticalTimeContinuesAfterNewLeader follows one check, including a change of the leader.
func TestCriticalTimeContinuesAfterNewLeader(t *testing.T) {
	c := api.HealthCheck{Node: "n", CheckID: "c", ServiceID: "s", CriticalTime: api.CriticalTime{Since: 7}}
	c.Definition.DeregisterCriticalServiceAfter = api.Duration(8 * time.Minute)
	start := time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)
	checks := criticalChecks{}
	updatesAfter := func(after time.Duration) string {
		var text []string
		updates := checks.updates([]api.HealthCheck{c}, start.Add(after))
		for _, u := range updates {
			text = append(text, fmt.Sprint(u.CriticalTime.Since, " ", u.CriticalTime.Lasted, " ", u.Over))
			c.CriticalTime = u.CriticalTime
		}
		checks.markRecorded(updates, start.Add(after))
		return strings.Join(text, ", ")
	}
	for _, s := range []struct {
		after time.Duration
		want  string
		next  func()
	}{
		{0, "", nil},
		{59 * time.Second, "", nil},
		{60 * time.Second, "7 1m0s false", nil},
		{119 * time.Second, "", nil},
		{125 * time.Second, "7 2m5s false", func() { checks = criticalChecks{} }}, // another leader
		{time.Hour, "", nil},
		{time.Hour + 5*time.Minute, "7 7m5s false", nil},
		{time.Hour + 5*time.Minute + 54*time.Second, "", nil},
		// After this step, the check recovers and fails again.
		{time.Hour + 5*time.Minute + 55*time.Second, "7 8m0s true", func() { c.CriticalTime = api.CriticalTime{Since: 9} }},
		{2 * time.Hour, "", nil},
		{2*time.Hour + 7*time.Minute, "9 7m0s false", nil},
	} {
		if got := updatesAfter(s.after); got != s.want {
			t.Errorf("updates() after %v = %q, want %q", s.after, got, s.want)
		}
		if s.next != nil {
			s.next()
		}
	}
}
