package audit

import (
	"net/http"
	"time"

	"github.com/hashicorp/consul/api"

	"tribune/impl/httpapi"
	"tribune/scenarios/spec"
	"tribune/scenarios/workload/internal/base"
)

// needsIsolation is the requirement of audits that restore a snapshot, and so would undo the work of others.
var needsIsolation = Requirement{
	"no client agents, and no audits but `grace`, `restored-locks` and `tombstones`",
	func(s spec.Scenario) bool {
		allowed := restoringAudits(s)
		if s.HasAudit("tombstones") { // it runs earlier, and leaves nothing that is checked later
			allowed++
		}
		return s.Topology.Agents == 0 && len(s.Workload.Audits) == allowed
	},
}

// restoringAudits returns the number of a scenario's audits that restore a snapshot.
func restoringAudits(s spec.Scenario) (n int) {
	for _, name := range s.AuditNames() {
		if name == "grace" || name == "restored-locks" {
			n++
		}
	}
	return n
}

var graceAudit = Audit{
	Name: "grace", Needs: needsIsolation, MaxDuration: 170 * time.Second, run: auditGrace,
	Checks: "after a restore, sessions expire and absent nodes fail only after the grace period has ended",
}

// auditGrace restores a snapshot that Consul took, with a grace period.
func auditGrace(a *auditor) {
	const (
		grace     = 25 * time.Second
		latestEnd = grace + 10*time.Second // the leader may notice the period's start and its end 5 s late each
		ttl       = 10 * time.Second       // TTL of the restored session
		// An absent node fails a minute after the leader's periodic check has found that it is not a member.
		absenceTimeout = time.Minute
	)
	start := a.World.Now()
	a.header = http.Header{httpapi.RestoreGraceHeader: {grace.String()}}
	a.put("s1", "/v1/snapshot", string(base.ConsulSnapshot))
	a.header = nil
	a.RestoresPending--
	deleted := func(key string) func() bool {
		return func() bool {
			return a.try("s1", "GET /v1/kv/"+base.ConsulKeyPrefix+key, nil).status == http.StatusNotFound
		}
	}
	a.await(start,
		expectation{"a restored session expired", grace + ttl, latestEnd + 2*ttl + 3*time.Second, deleted("ttl")},
		expectation{"a restored node failed", grace + absenceTimeout, latestEnd + resyncLimit + absenceTimeout,
			deleted("node")})
	a.expect(http.StatusOK, "s1", "GET /v1/kv/"+base.ConsulKeyPrefix+"plain", nil)
}

var restoredLocksAudit = Audit{
	Name: "restored-locks", Needs: needsIsolation, MaxDuration: 45 * time.Second, run: auditRestoredLocks,
	Checks: "a restore does not shorten a running lock-delay, and each holder of a lock gets a higher `ModifyIndex` " +
		"than the previous one",
}

func auditRestoredLocks(a *auditor) {
	const (
		path        = "/v1/kv/audit/lock"
		short, long = time.Second, 30 * time.Second // lock-delays
	)
	// Sessions delete their keys, which resets LockIndex. ModifyIndex must grow nevertheless.
	newSession := func(delay time.Duration) string {
		request := map[string]string{"LockDelay": delay.String(), "Behavior": api.SessionBehaviorDelete}
		return decode[api.SessionEntry](a, a.put("s1", "/v1/session/create", request)).ID
	}
	var fencingToken uint64
	acquire := func(session string) bool {
		if !decode[bool](a, a.put("s1", path+"?acquire="+session, nil)) {
			return false
		}
		for _, e := range fetch[api.KVPairs](a, "s1", path+"?consistent") {
			if e.ModifyIndex <= fencingToken {
				a.failf("a holder got the ModifyIndex %d, want more than the previous holder's %d", e.ModifyIndex, fencingToken)
			}
			fencingToken = e.ModifyIndex
		}
		return true
	}
	// startDelay locks the key and ends the session. It returns a time just before the start of the lock-delay.
	startDelay := func(delay time.Duration) time.Duration {
		session := newSession(delay)
		a.equal("acquisition of a free lock", acquire(session), true)
		start := a.World.Now()
		a.put("s1", "/v1/session/destroy/"+session, nil)
		return start
	}

	startDelay(short)
	snapshot := a.expect(http.StatusOK, "s1", "GET /v1/snapshot", nil).body
	a.sleep(2 * short)
	start := startDelay(long)
	a.put("s1", "/v1/snapshot", string(snapshot))
	a.RestoresPending--
	session := newSession(0)
	a.await(start, expectation{"the lock-delay ended", long, long + 2*time.Second, func() bool {
		return acquire(session)
	}})
}
