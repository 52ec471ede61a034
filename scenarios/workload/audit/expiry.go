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
		header := a.expect(http.StatusNotFound, "s1", "GET /v1/kv/"+prefix+"old?recurse", nil).Header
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
