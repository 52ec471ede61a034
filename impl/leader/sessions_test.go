package leader

import (
	"testing"
	"time"

	"tribune/impl/api"
)

func TestSessionAfterFailedEndCanBeRenewed(t *testing.T) {
	var l leases
	s := api.Session{ID: "x", TTL: "10s"}
	renewed := func(now time.Time) bool {
		found, err := l.renew("x", func() (*api.Session, error) { return &s, nil }, now)
		return found != nil && err == nil
	}
	now := time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)
	l.begin()
	renewed(now)
	now = now.Add(20 * time.Second)
	if !l.end("x", now) || renewed(now) {
		t.Error("a session was renewed while its end was being committed")
	}
	l.restore("x", now)
	if due := l.expired([]api.Session{s}, now); len(due) != 1 {
		t.Error("the end of the session is not retried")
	}
	if !renewed(now) || l.end("x", now) {
		t.Error("the session cannot be renewed")
	}
}
