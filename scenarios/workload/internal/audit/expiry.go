package audit

import (
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/hashicorp/consul/api"

	"tribune/impl/fsm"
	"tribune/scenarios/cluster"
)

var sessionsAudit = Audit{
	Name: "sessions", Needs: needsServers, MaxDuration: 70 * time.Second, run: auditSessions,
	Checks: "a session ends two TTLs after its last renewal (in any letter case of its ID) or the last change of " +
		"leaders, whichever is later",
}

func auditSessions(a *auditor) {
	const ttl, tolerance = 10 * time.Second, 3 * time.Second
	expiry := func(what, id string, after time.Duration) expectation {
		return expectation{what + " expired", after + 2*ttl, after + 2*ttl + tolerance, func() bool {
			return len(fetch[[]api.SessionEntry](a, "s1", "/v1/session/info/"+id)) == 0
		}}
	}
	create := func() string { return a.newSession(map[string]string{"TTL": ttl.String()}) }
	start := a.World.Now()
	idle, lower, upper := create(), create(), create()
	a.sleep(ttl)
	a.put("s2", "/v1/session/renew/"+lower, nil)
	a.put("s3", "/v1/session/renew/"+strings.ToUpper(upper), nil)
	a.await(start, expiry("a session without a renewal", idle, 0), expiry("a renewed session", lower, ttl),
		expiry("a session that was renewed with an upper-case ID", upper, ttl))
	a.expect(http.StatusNotFound, "s1", "PUT /v1/session/renew/"+idle, nil)

	start, idle = a.World.Now(), create()
	a.sleep(ttl)
	a.transferLeadership()
	a.await(start, expiry("a session of the former leader", idle, ttl))
}

func (a *auditor) newSession(fields map[string]string) string {
	return decode[struct{ ID string }](a, a.put("s1", "/v1/session/create", fields)).ID
}

var tombstonesAudit = Audit{
	Name: "tombstones", MaxDuration: 970 * time.Second, run: auditTombstones,
	Checks: "servers remove tombstones and lock-delay records after 15 minutes, and the index of their " +
		"prefix does not decrease",
}

func auditTombstones(a *auditor) {
	const (
		retention = 15 * time.Minute
		interval  = 30 * time.Second // tombstone GC period; one pass records a deletion, a later one reaps it
		prefix    = "audit/"
	)
	index := func() uint64 {
		header := a.expect(http.StatusNotFound, "s1", "GET /v1/kv/"+prefix+"old?recurse", nil).header
		index, _ := strconv.ParseUint(header.Get("X-Consul-Index"), 10, 64) // 0 if there is none
		return index
	}
	// remove deletes a locked key by destroying its session, which leaves a tombstone and a lock-delay record.
	remove := func(key string) {
		session := a.newSession(map[string]string{"Behavior": api.SessionBehaviorDelete})
		a.put("s1", "/v1/kv/"+prefix+key+"?acquire="+session, "1")
		a.put("s1", "/v1/session/destroy/"+session, nil)
	}
	start := a.World.Now()
	remove("old")
	deletionIndex := index()
	a.sleep(3 * interval)
	remove("recent")

	a.sleep(start + retention - time.Second - a.World.Now())
	a.expectTombstones(prefix, "old", "recent")
	a.sleep(2*interval + 3*time.Second)
	a.expectTombstones(prefix, "recent")
	if current := index(); current < deletionIndex {
		a.failf("the index of a prefix went from %d to %d when its tombstone was removed", deletionIndex, current)
	}
}

// expectTombstones requires the committed state to have tombstones and lock-delay records under prefix
// for exactly the keys in want.
func (a *auditor) expectTombstones(prefix string, want ...string) {
	f, err := cluster.Replay(a.Monitor.Entries(), func(uint64, *fsm.FSM) error { return nil })
	var state *fsm.State
	if err == nil {
		state, err = fsm.Export(f.Store().Read())
	}
	if err != nil {
		a.failf("replay the log: %v", err)
		return
	}
	appendIfUnderPrefix := func(keys []string, key string) []string {
		if name, ok := strings.CutPrefix(key, prefix); ok {
			return append(keys, name)
		}
		return keys
	}
	var deleted, lockDelays []string
	for _, t := range state.KV.Tombstones {
		deleted = appendIfUnderPrefix(deleted, t.Key)
	}
	for _, l := range state.KV.Freed {
		lockDelays = appendIfUnderPrefix(lockDelays, l.Key)
	}
	a.equal("tombstones", deleted, want)
	a.equal("lock-delay records", lockDelays, want)
}
