package agentmodel

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"tribune/scenarios/model/mismatch"
)

// The rules of DeregisterCriticalServiceAfter are Consul's. The time begins with a critical result (State.UpdateCheck), and not
// with the initial status. It ends with any other result, and when the check is registered again (State.AddCheck) or the agent
// restarts. A search at intervals removes the service once the time exceeds the limit (Agent.reapServices).
const (
	minFailureLimit = time.Minute      // check_deregister_interval_min
	reapInterval    = 30 * time.Second // check_reap_interval
	reapTime        = time.Second      // which a start of the agent and a removal may spend on the disk
)

// A streak is a series of critical results of a check, up to its latest one. The zero value stands for none.
type streak struct {
	from time.Duration // it has not begun earlier
	by   time.Duration // it has begun by then; 0 if that is not certain
}

// failureLimit returns the time for which a check may fail, or 0 if it never removes a service.
func (c checkSpec) failureLimit() time.Duration {
	if c.ServiceID == "" || c.DeregisterCriticalServiceAfter == "" {
		return 0
	}
	return max(duration(c.DeregisterCriticalServiceAfter), minFailureLimit)
}

// timers returns the TTL and the limit of failure of a check, if they can run out.
func (c checkSpec) timers() []time.Duration {
	all := []time.Duration{duration(c.TTL), c.failureLimit()}
	return slices.DeleteFunc(all, func(d time.Duration) bool { return d == 0 || d == duration(endlessTTL) })
}

// isDue reports whether a check may have exceeded its limit at a time.
func (c Check) isDue(at time.Duration) bool {
	limit := c.spec.failureLimit()
	return limit > 0 && c.failing.from > 0 && at+tolerance > c.failing.from+limit
}

// lastRemoval returns the time by which a service is gone, if its check has failed since a time.
func (c Check) lastRemoval(since time.Duration) time.Duration {
	return since + c.spec.failureLimit() + reapInterval + reapTime
}

// streakAfter returns the streak of a check after a result that has arrived between two times.
func (a *Agent) streakAfter(c Check, r result, from, by time.Duration) streak {
	if r.Status == critical {
		return streak{cmp.Or(c.failing.from, from), cmp.Or(c.failing.by, by)}
	}
	if c.isDue(by) {
		a.reprieve[c.owner] = true
	}
	return streak{}
}

// forgetFailures ends the streak of a check that was started or registered at a time.
func (a *Agent) forgetFailures(id string, at time.Duration) {
	c := a.Checks[id]
	switch {
	case a.MayBeEarlier && c.Status == critical:
		c.failing = streak{from: cmp.Or(c.failing.from, at)}
	case c.Type == "alias": // it reports at once
		c.failing = streak{from: at}
	default:
		c.failing = streak{}
	}
	a.Checks[id] = c
}

// HasFailureLimit reports whether one of the checks of a service can cause its removal.
func (r Registry) HasFailureLimit(service string) bool {
	for _, c := range r.Checks {
		if c.owner == keyOf(service) && c.spec.failureLimit() > 0 {
			return true
		}
	}
	return false
}

// mayRemove reports whether the agent may have removed a service by a time.
func (a *Agent) mayRemove(service string, at time.Duration) bool {
	for _, c := range a.Checks {
		if c.owner == service && c.isDue(at) {
			return true
		}
	}
	return a.reprieve[service]
}

// removeFailed removes the services that the agent may remove and has removed. It reports whether there were any.
func (a *Agent) removeFailed(now time.Duration, w Witness) (removed bool) {
	for _, id := range slices.Sorted(maps.Keys(a.Services)) {
		if a.mayRemove(id, now) && !w.HasService(id) {
			a.removeService(id)
			a.forgetRemoved()
			a.changed = now
			a.stirred = true
			removed = true
		}
	}
	return removed
}

// checkNotOverdue returns an error if a check should have removed its service by now.
func (c Check) checkNotOverdue(id string, now time.Duration) error {
	limit := c.spec.failureLimit()
	if limit == 0 || c.failing.by == 0 || now <= c.lastRemoval(c.failing.by) {
		return nil
	}
	return mismatch.Got("the service %q exists, although its check %q has failed for %v", c.ServiceID, id, (now-c.failing.by).Round(time.Second)).
		Want("its removal within %v after %v", reapInterval, limit)
}

// Removing reports whether the agent may remove a service between now and a later time.
func (a *Agent) Removing(now, until time.Duration) bool {
	for _, c := range a.Checks {
		if c.isDue(until) && now <= c.lastRemoval(cmp.Or(c.failing.by, c.failing.from)) {
			return true
		}
	}
	return false
}
