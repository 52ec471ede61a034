package liveness

import (
	"slices"
	"time"
)

// A period is a time throughout which the same servers were a sound majority.
type period struct {
	servers  []string
	from, to time.Duration
}

// covers reports whether p has all servers of other, and began no later.
func (p period) covers(other period) bool {
	return p.from <= other.from && len(common(p.servers, other.servers)) == len(other.servers)
}

func common(a, b []string) []string {
	return slices.DeleteFunc(slices.Clone(a), func(name string) bool { return !slices.Contains(b, name) })
}

// periodsOf returns the periods that can be extended neither by a server nor in time, and the total time with any.
//
// For example, s1 of three servers is down from 10 s to 20 s of a minute. Then s2 and s3 have a period of that whole minute,
// and all three have one before the fault and one after it. So a server that keeps failing does not restart the clock
// of the others.
func periodsOf(views []View, end time.Duration) (periods []period, total time.Duration) {
	var open []period
	for i, v := range views {
		until := end
		if i+1 < len(views) {
			until = views[i+1].At
		}
		next := continued(open, v, until)
		for _, p := range open {
			if !isCovered(p, next) {
				periods = append(periods, p)
			}
		}
		open = next
		if len(open) > 0 {
			total += until - v.At
		}
	}
	return append(periods, open...), total
}

// continued returns the periods during a view, given those that lasted until it.
func continued(open []period, v View, until time.Duration) []period {
	var next []period
	add := func(p period) {
		if !isCovered(p, next) {
			next = append(slices.DeleteFunc(next, p.covers), p)
		}
	}
	isUnready := func(voter Voter) bool { return voter.Moved || voter.CatchingUp }
	v.Voters = slices.DeleteFunc(slices.Clone(v.Voters), isUnready)
	for _, m := range v.Majorities() {
		add(period{m.Servers, v.At, until})
		for _, p := range open {
			if remaining := common(p.servers, m.Servers); len(remaining) >= m.quorum {
				add(period{remaining, p.from, until})
			}
		}
	}
	return next
}

func isCovered(p period, by []period) bool {
	return slices.ContainsFunc(by, func(other period) bool { return other.covers(p) })
}
