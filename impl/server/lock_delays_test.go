package server

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestLockDelayBeginsAgainAfterOutage(t *testing.T) {
	const s = time.Second
	for _, test := range []struct {
		name     string
		length   time.Duration
		from, to time.Duration // the time without a leader, from the start of the delay
		lag      time.Duration // the age of news when it arrives
		want     time.Duration
	}{
		{"no outage", 15 * s, 0, 0, 0, 15 * s},
		{"distant leader", 15 * s, 0, 0, 4 * s, 15 * s},
		{"early election", 15 * s, 5 * s, 7 * s, 0, 15 * s},
		{"election", 15 * s, 5 * s, 10 * s, 0, 25 * s},
		{"election beyond the delay", 15 * s, 10 * s, 40 * s, 0, 55 * s},
		{"election that began before", 15 * s, -5 * s, s, 0, 16 * s},
		{"short delay", 5 * s, s, 10 * s, 0, 15 * s},
		{"long delay", 60 * s, 5 * s, 10 * s, 0, 60 * s},
		{"end of a long delay", 60 * s, 50 * s, 55 * s, 0, 70 * s},
	} {
		synctest.Test(t, func(t *testing.T) {
			start := time.Now()
			d := newLockDelays()
			go d.run(t.Context(), func() time.Time {
				if elapsed := time.Since(start); elapsed >= test.from && elapsed < test.to {
					return start.Add(test.from)
				}
				return time.Now().Add(-test.lag)
			})
			d.add("key", test.length)
			for d.active("key") && time.Since(start) < 2*test.want {
				time.Sleep(10 * time.Millisecond)
			}
			if got := time.Since(start); got < test.want || got > test.want+outageCheckInterval {
				t.Errorf("%s: a lock-delay of %v lasted %v, want %v", test.name, test.length, got, test.want)
			}
		})
	}
}

func TestLockDelayOutlastsPauseOfLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := newLockDelays()
		d.add("key", 15*time.Second)
		d.observe(time.Now())
		time.Sleep(20 * time.Second)
		if !d.active("key") {
			t.Error("active(key) = false right after the pause, want true")
		}
		d.observe(time.Now())
		if !d.active("key") {
			t.Error("active(key) = false after the first news, want true")
		}
	})
}
