package apimodel

import (
	"cmp"
	"net/http"
	"slices"
	"time"
)

// latency is the delay that the checks tolerate in a cluster without faults. It covers network delays and a commit.
const latency = 2 * time.Second

// checkTimes checks the timing properties. A lock-delay that lasts too long and the expiry of a token show in
// responses, so checkOrder covers them.
func (c *checker) checkTimes() {
	c.checkLockDelays(0)
	if c.versions[len(c.versions)-1].restoreIndex > 0 {
		return // a restore ends all blocking queries, and may start a grace period for sessions
	}
	for _, o := range c.ops {
		if o.wait > 0 && o.definite {
			c.checkBlocking(o)
		}
	}
	for i, v := range c.versions[1:] {
		for _, n := range rows(v.sessions, func(n session) bool { return n.CreateIndex == v.index }) {
			c.checkSession(n, c.versions[i+1:])
		}
	}
}

func (c *checker) checkBlocking(o *observation) {
	took := o.Return - o.Call
	if limit := c.Clocks.maxElapsed(o.wait+o.wait/16) + latency; o.faultFree && took > limit {
		c.violate(Blocking, "%v: took more than %v", o, limit)
	}
	in := c.inputsAt(o, c.newestAt(o.Return), c.earliestClock(o.Call))
	if c.checkChangeOfToken(o) || in.access.unknown {
		return
	}
	seen, _ := c.evaluate(o, c.versionAt(o.index), in)
	if !seen.indexed || o.Status != http.StatusOK && len(o.Body) > 0 {
		return
	}
	// A follower ends a stale query when it installs a snapshot.
	timedOut := o.Index <= o.index && o.mode != Stale && !overlaps(c.Stalled, o.Call, o.Return)
	if timedOut && took < c.Clocks.minElapsed(o.wait) {
		c.violate(Blocking, "%v: returned early, with the index %d", o, o.Index)
	}
	change := c.lastingChange(o, in, seen)
	switch {
	case change == nil:
	case o.faultFree && o.Return > max(o.Call, change.committed)+latency,
		timedOut && o.mode == Consistent && change.committed+latency < o.Call+c.Clocks.minElapsed(o.wait):
		c.violate(Blocking, "%v: missed the change at index %d, which was committed by %v", o, change.index,
			change.committed)
	}
}

// checkChangeOfToken reports whether the token of a blocking query, or a role or policy of it, may have changed while
// the query waited. It checks that such a change ended the wait.
func (c *checker) checkChangeOfToken(o *observation) (changed bool) {
	secret := cmp.Or(o.message.token, o.caller.secret)
	sources := func(ver int) []indexes { return c.versions[ver].resolveSecret(secret, time.Time{}, c.ACL).sources }
	for ver := c.committedBy(o.Call-latency) + 1; ver <= c.newestAt(o.Return); ver++ {
		if slices.Equal(sources(ver-1), sources(ver)) {
			continue
		}
		changed = true
		if v := c.versions[ver]; o.faultFree && v.notBefore > o.Call+latency/2 && v.committed+latency < o.Return {
			c.violate(Blocking, "%v: missed the change of its token's permissions at index %d, which was committed by %v",
				o, v.index, v.committed)
		}
	}
	return changed
}

// lastingChange returns the first version that a blocking query must notice: the result differs from the one that
// the client has seen, and does not return to it before the server can read it again.
func (c *checker) lastingChange(o *observation, in inputs, seen response) (change *version) {
	for ver := c.versionAt(o.index) + 1; ver <= c.newestAt(o.Return); ver++ {
		v := &c.versions[ver]
		if change != nil && v.notBefore > max(o.Call, change.committed)+latency {
			break
		}
		if r, _ := c.evaluate(o, ver, in); r.equal(seen) {
			change = nil
		} else if change == nil {
			change = v
		}
	}
	return change
}

// checkSession checks that a session expires two TTLs after its last renewal. versions[0] is its creation.
func (c *checker) checkSession(n session, versions []version) {
	earliest, latest := versions[0].notBefore, versions[0].committed // bounds on the time of the last renewal
	for _, o := range c.ops {
		if r, renews := o.request.(sessionRenew); renews && fold(r.id) == n.ID && o.Status != http.StatusNotFound &&
			o.Status != http.StatusForbidden {
			if latest = max(latest, o.Return); o.Status == http.StatusOK {
				earliest = max(earliest, o.Call)
			}
		}
	}
	aliveAt := c.End - latency
	if i := slices.IndexFunc(versions, func(v version) bool { return v.sessions[n.ID].ID == "" }); i >= 0 {
		end := versions[i]
		if aliveAt = end.notBefore; end.expiredSession == n.ID {
			aliveAt = end.committed - latency
			if n.ttl() == 0 || end.committed < earliest+c.Clocks.minElapsed(2*n.ttl()) {
				c.violate(Expiry, "the session %s with the TTL %q was created or renewed at %v or later, and expired by %v",
					n.ID, n.TTL, earliest, end.committed)
			}
		}
	}
	due, found := c.faultFreeFor(latest, c.Clocks.maxElapsed(2*n.ttl()+time.Second)+latency)
	if found && n.ttl() > 0 && aliveAt > due {
		c.violate(Expiry, "the session %s with the TTL %s was not renewed after %v, but still existed at %v", n.ID, n.TTL,
			latest, aliveAt)
	}
}

// checkLockDelays checks that no key is locked during its lock-delay, after the given version. It skips delays that
// span a restore.
func (c *checker) checkLockDelays(after int) {
	for i := after; i+1 < len(c.versions); i++ {
		v := &c.versions[i+1]
		for _, e := range rows(v.keys, keepAll) {
			l, found := c.versions[i].lockDelays[e.Key]
			if !found || l.delayEnded || !v.lockDelays[e.Key].delayEnded || e.Session == "" ||
				l.index < v.restoreIndex || v.signature == "" {
				continue
			}
			if lostAt := c.versions[c.versionAt(l.index)].notBefore; v.committed < lostAt+c.Clocks.minElapsed(l.delay) {
				c.violate(Expiry, "%s lost its lock at %v or later with a lock-delay of %v, and was locked again by %v",
					e.Key, lostAt, l.delay, v.committed)
			}
		}
	}
}
