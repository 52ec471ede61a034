package meter

import (
	"slices"
	"time"
)

// caches stands for the DNS caches of the many programs that a real site has. Each keeps an answer for its TTL, and
// they expire at different times. So at any moment, every answer whose TTL has not passed is in use somewhere.
//
// A single cache would leave the result to luck: it names a dead instance for a second or for the whole TTL, depending
// on when it was filled.
type caches struct {
	answers []answer // those in use, oldest first; a failure is an answer without instances and without a TTL

	lastSuccess time.Duration // when the agent last answered
	lastTTL     time.Duration // of that answer
}

// An answer is what consecutive lookups returned.
type answer struct {
	named   []bool // indexed like Lookup.Instances
	expires time.Duration
}

// add replaces the expired answers by that of a lookup.
func (c *caches) add(l Lookup) {
	latest := answer{expires: l.Received + l.TTL}
	for _, instance := range l.Instances {
		latest.named = append(latest.named, instance.Named)
	}
	c.answers = slices.DeleteFunc(c.answers, func(a answer) bool {
		superseded := slices.Equal(a.named, latest.named) && a.expires <= latest.expires
		return a.expires <= l.Received || superseded
	})
	c.answers = append(c.answers, latest)
	if !l.Failed {
		c.lastSuccess = l.Received
		c.lastTTL = l.TTL
	}
}

// some reports whether an answer that is in use satisfies f.
func (c *caches) some(f func(named []bool) bool) bool {
	return slices.ContainsFunc(c.answers, func(a answer) bool { return f(a.named) })
}

// expiredShare returns the share of the caches that have expired since the agent last answered. Only their programs
// notice that it does not answer now.
func (c *caches) expiredShare(now time.Duration) float64 {
	if age := now - c.lastSuccess; age < c.lastTTL {
		return age.Seconds() / c.lastTTL.Seconds()
	}
	return 1
}
