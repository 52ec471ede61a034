package deadline_test

import (
	"testing"
	"testing/synctest"
	"time"

	"tribune/sim/event/deadline"
)

func closed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

func TestDeadlineAfterAMinute(t *testing.T) {
	for _, c := range []struct {
		name                string
		set                 []time.Duration
		earlyClosed, passed bool // earlyClosed: whether a channel obtained before the first call of In is closed
	}{
		{"never set", nil, false, false},
		{"in the past", []time.Duration{-1}, true, true},
		{"in the past twice", []time.Duration{-1, -1}, true, true},
		{"expired", []time.Duration{time.Second}, true, true},
		{"extended", []time.Duration{time.Second, time.Hour}, false, false},
		{"shortened", []time.Duration{time.Hour, time.Second}, true, true},
		{"removed", []time.Duration{time.Second, 0}, false, false},
		{"removed too late", []time.Duration{-1, 0}, true, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			var withWaiter, withoutWaiter deadline.Deadline
			early := withWaiter.Wait()
			for _, left := range c.set {
				withWaiter.In(left)
				withoutWaiter.In(left)
			}
			time.Sleep(time.Minute)
			if closed(early) != c.earlyClosed {
				t.Errorf("%s: earlier Wait() closed = %t, want %t", c.name, !c.earlyClosed, c.earlyClosed)
			}
			for _, d := range []*deadline.Deadline{&withWaiter, &withoutWaiter} {
				if passed, isClosed := d.Passed(), closed(d.Wait()); passed != c.passed || isClosed != c.passed {
					t.Errorf("%s: Passed() = %t, new Wait() closed = %t, want both %t",
						c.name, passed, isClosed, c.passed)
				}
			}
		})
	}
}
