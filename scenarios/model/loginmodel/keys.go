package loginmodel

import (
	"math"
	"slices"
	"time"
)

// Forever is the end of a period that has not ended.
const Forever = time.Duration(math.MaxInt64)

// A Period is a span of true time. The zero Period never happened.
type Period struct{ From, Until time.Duration }

func (p Period) overlaps(from, until time.Duration) bool {
	return p != Period{} && p.From <= until && from <= p.Until
}

func (p Period) covers(from, until time.Duration) bool { return p.From <= from && until < p.Until }

// Bounds on a server's clock. Each has a margin for the network.
const (
	refreshBound = 70 * time.Second // between the starts of two fetches
	fetchBound   = 15 * time.Second // for which a failed fetch can decide logins
	demandBound  = 3 * time.Second  // for which the rate limit can hold back a fetch
)

// A Key is the history of the key that has signed a JWT.
type Key struct {
	Published Period
	Created   time.Duration // when the creation of the method was requested
	// SameLeader reports that the leader that fetched the keys for that creation still leads.
	SameLeader bool
	// Outages are the periods in which a server may have been unable to fetch keys promptly.
	Outages []Period
	// Slowdown is the most true time that a second takes on a server's clock, in seconds; 0 means 1.
	Slowdown float64
}

func (k Key) trueTime(d time.Duration) time.Duration {
	return time.Duration(float64(d) * max(k.Slowdown, 1))
}

// MayWork reports whether a server can have had the key during a login.
func (k Key) MayWork(call, ret time.Duration) bool {
	// All servers have fetched keys in the last span of refreshBound without an outage.
	span := k.trueTime(refreshBound)
	oldest := call - span
	for oldest > k.Created {
		i := slices.IndexFunc(k.Outages, func(p Period) bool { return p.overlaps(oldest, oldest+span) })
		if i < 0 {
			break
		}
		oldest = k.Outages[i].From - span - 1
	}
	return k.Published.overlaps(max(oldest, k.Created), ret)
}

// mustWork reports whether the leader had the key during a login, or was able to fetch it.
func (k Key) mustWork(call, ret time.Duration) bool {
	if k.SameLeader && k.Published.covers(k.Created, ret) {
		return true
	}
	return k.Published.covers(call-k.trueTime(demandBound), ret) &&
		!slices.ContainsFunc(k.Outages, func(p Period) bool { return p.overlaps(call-k.trueTime(fetchBound), ret) })
}
