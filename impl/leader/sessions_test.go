package leader

import (
	"testing"
	"time"

	"tribune/impl/api"
)

func TestSessionCanBeRenewedAfterFailedDestroy(t *testing.T) {
	var l leases
	s := api.Session{ID: "x", TTL: "10s"}
	renewed := func(now time.Time) bool {
		found, err := l.renew("x", func() (*api.Session, error) { return &s, nil }, now)
		return found != nil && err == nil
	}
	now := time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)
	l.reset()
	renewed(now)
	now = now.Add(20 * time.Second)
	if !l.beginDestroy("x", now) || renewed(now) {
		t.Error("on an expired lease, beginDestroy() = false or a later renew() succeeded; want true and an error")
	}
	l.abortDestroy("x", now)
	if due := l.expired([]api.Session{s}, now); len(due) != 1 {
		t.Errorf("expired() after abortDestroy() = %q, want the session, so that its destruction is retried", due)
	}
	if !renewed(now) || l.beginDestroy("x", now) {
		t.Error("after abortDestroy(), renew() failed or a later beginDestroy() = true; want success and false")
	}
}
