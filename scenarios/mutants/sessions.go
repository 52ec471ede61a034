package mutants

import "tribune/sim/detrt/overlay"

func ignoredLockDelay() Mutant {
	return Mutant{
		Name:     "ignored-lock-delay",
		Area:     "locks",
		Bug:      "a key can be acquired at once after its holder's session ended",
		Scenario: "locks.yaml",
		Patches: []overlay.Patch{{
			Name: "ignored-lock-delay",
			Why:  "a holder that does not know of its session's end writes concurrently with the next one",
			File: "tribune/impl/server/kv.go",
			Old:  "if s.lockDelays.active(r.Entry.Key) {",
			New:  "if r.Entry.Key == \"\" && s.lockDelays.active(r.Entry.Key) {",
		}},
	}
}

func expiredWithoutDelay() Mutant {
	return Mutant{
		Name:     "expired-without-delay",
		Area:     "locks",
		Bug:      "an expired session starts no lock-delay",
		Scenario: "lock-holder-sleeps.yaml",
		Patches: []overlay.Patch{{
			Name: "expired-without-delay-mark",
			Why:  "the state machine needs to distinguish expired from destroyed sessions",
			File: "tribune/impl/server/leader/sessions.go",
			Old:  "Session: api.Session{ID: id}}",
			New:  "Session: api.Session{ID: id, Name: \"expired\"}}",
		}, {
			Name: "expired-without-delay",
			Why:  "a holder that cannot renew its session writes concurrently with the next one",
			File: "tribune/impl/fsm/session.go",
			Old:  "		err = f.endSession(tx, index, r.Session.ID)\n",
			New: "		err = f.endSession(tx, index, r.Session.ID)\n		for i := range f.delayChanges {\n			if r.Session.Name == \"expired\" {\n" +
				"				f.delayChanges[i].delay = 0\n			}\n		}\n",
		}},
	}
}

func lockDelayForgotten() Mutant {
	return Mutant{
		Name:     "lock-delay-forgotten",
		Area:     "locks",
		Bug:      "a server forgets lock-delays when it restarts from a snapshot",
		Scenario: "locks-and-snapshots.yaml",
		Patches: []overlay.Patch{{
			Name: "lock-delay-forgotten",
			Why:  "as leader it grants a lock before the last holder knows of its session's end",
			File: "tribune/impl/fsm/snapshot.go",
			Old:  "	for _, record := range s.KV.Freed {\n		f.setLockDelay(record.Key, record.Delay)\n	}\n",
			New:  "",
		}},
	}
}

func survivingLock() Mutant {
	return Mutant{
		Name:     "surviving-lock",
		Area:     "locks",
		Bug:      "the locks of an ended session are kept",
		Scenario: "locks.yaml",
		Patches: []overlay.Patch{{
			Name: "surviving-lock",
			Why:  "the lock of a dead holder can never be acquired",
			File: "tribune/impl/fsm/session.go",
			Old:  "keys, err := kv.EndLocks(tx, index, s)",
			New:  "keys, err := kv.EndLocks(tx, index, api.Session{})",
		}},
	}
}

func ttlNotReset() Mutant {
	return Mutant{
		Name:     "ttl-not-reset",
		Area:     "sessions",
		Bug:      "a new leader expires all sessions with a TTL at once, instead of restarting their TTLs",
		Scenario: "locks.yaml",
		Patches: []overlay.Patch{{
			Name: "ttl-not-reset-begin",
			Why:  "a new leader's first scan for expired sessions must differ from later ones",
			File: "tribune/impl/server/leader/sessions.go",
			Old:  "	l.due = map[string]time.Time{}\n",
			New:  "	l.due = map[string]time.Time{\"\": {}}\n",
		}, {
			Name: "ttl-not-reset",
			Why:  "a holder that renewed in time loses its lock",
			File: "tribune/impl/server/leader/sessions.go",
			Old:  "			l.set(s.ID, now.Add(d))\n",
			New:  "			if _, first := known[\"\"]; first {\n				d = 0\n			}\n			l.set(s.ID, now.Add(d))\n",
		}},
	}
}

func sessionOutlivesCheck() Mutant {
	return Mutant{
		Name:     "session-outlives-check",
		Area:     "sessions",
		Bug:      "a session survives when one of its checks becomes critical",
		Scenario: "session-health.yaml",
		Patches: []overlay.Patch{{
			Name: "session-outlives-check",
			Why:  "a holder keeps the lock though its service is down",
			File: "tribune/impl/fsm/catalog.go",
			Old:  "range w.Failed {",
			New:  "range w.Failed[:0] {",
		}},
	}
}
