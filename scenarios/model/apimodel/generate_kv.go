package apimodel

import (
	"fmt"
	"math"
)

// key picks a key. Some keys are prefixes of others, with and without a separator.
func (g *Generator) key() string {
	return KeyPrefix + g.awkward(keyKind, pick(g, "a", "a", "a/b", "a/b", "a/b/c", "a/c", "ab", "b", "A", "a/"))
}

func (g *Generator) prefix() string { return KeyPrefix + pick(g, "", "a", "a/", "a/b", "a/b/", "b") }

func (g *Generator) kvWrite() kvWrite {
	return g.kvOp(pick(g, "set", "set", "set", "cas", "cas", "lock", "lock", "lock", "lock", "lock", "unlock", "unlock",
		"delete", "delete-cas", "delete-cas", rarely(g, 2, "delete-tree", "set")))
}

func (g *Generator) kvOp(verb string) kvWrite {
	w := kvWrite{Verb: verb, Key: g.key()}
	switch verb {
	case "set", "cas", "lock", "unlock":
		w.Value = []byte(g.text("", "same", "same", "\x00\xff", g.unique()))
		w.Flags = pick[uint64](g, 0, 0, 0, 7, math.MaxUint64)
	case "delete-tree", "get-tree":
		w.Key = g.prefix()
	}
	switch verb {
	case "cas", "delete-cas", "check-index":
		w.Index = g.index(w.Key)
	case "lock", "unlock", "check-session":
		if w.Session = g.holders[w.Key]; w.Session == "" || g.oneIn(3) {
			w.Session = rarely(g, 30, "", g.id("session"))
		}
		if verb == "lock" {
			g.holders[w.Key] = w.Session
		}
	}
	return w
}

func (g *Generator) kvRead() request {
	r := kvRead{key: g.key(), form: pick(g, "", "", "raw", "recurse", "recurse", "keys")}
	if r.lists() {
		r.key = g.prefix()
	}
	if r.form == "keys" {
		r.separator = pick(g, "", "/", "/", "b")
	}
	return r
}

func (g *Generator) writeTxn() request {
	var t txn
	for range g.rng.IntN(3) {
		t = append(t, pick(g, g.txnRead, g.txnWrite)())
	}
	t = append(t, g.txnWrite())
	if g.oneIn(2) {
		t = append(t, g.txnRead())
	}
	return g.asWrite(t...)
}

// asWrite returns a transaction with these operations, and a first one that identifies it and needs no permission.
func (g *Generator) asWrite(ops ...txnOp) request {
	return g.repeatable(txnWrite{append(txn{{KV: &kvWrite{Verb: "get-or-empty", Key: KeyPrefix + g.unique()}}}, ops...)})
}

func (g *Generator) readTxn() request {
	t := txn{g.txnRead()}
	for range g.rng.IntN(3) {
		t = append(t, g.txnRead())
	}
	return t
}

func (g *Generator) txnRead() txnOp {
	if g.oneIn(4) {
		return g.catalogOp("get")
	}
	return txnOp{KV: new(g.kvOp(pick(g, "get", "get-tree", "get-tree", "get-tree", "get-or-empty", "get-or-empty",
		"check-index", "check-session", "check-not-exists")))}
}

func (g *Generator) txnWrite() txnOp {
	switch n := g.rng.IntN(20); {
	case n == 0:
		return txnOp{Session: &sessionOp{"delete", struct{ ID string }{g.id("session")}}}
	case n < 9:
		return g.catalogOp(pick(g, "set", "set", "set", "cas", "cas", "delete", "delete-cas"))
	}
	return txnOp{KV: new(g.kvWrite())}
}

// sessionName returns the name of the nth session. Names are predictable, so that a check can follow a future session.
func sessionName(n int) string { return fmt.Sprint(Marker, "-session-", n) }

func (g *Generator) createSession() request {
	g.sessions++
	c := sessionCreate{
		Name: sessionName(g.sessions), Node: g.nodeName(), NodeChecks: []string{},
		Behavior:  rarely(g, 30, "keep", pick(g, "", "release", "delete")),
		TTL:       rarely(g, 20, pick(g, "9s", "25h", "soon"), pick(g, "", "0s", "10s", "10s", "10s", "12s", "24h")),
		LockDelay: rarely(g, 15, pick(g, "", "2m"), pick(g, "0s", "0s", "1ms", "2s", "4s")),
	}
	switch g.rng.IntN(12) {
	case 0:
		c.NodeChecks = nil
	case 1:
		c.Checks = append([]string{}, pickUpToTwo(g, g.checkID(), g.checkID())...)
	case 2, 3, 4:
		c.NodeChecks = append(c.NodeChecks, pickUpToTwo(g, g.checkID(), g.checkID())...)
	case 5, 6:
		c.ServiceChecks = []serviceCheck{{g.checkID()}}
	}
	return c
}

func (g *Generator) destroySession() request { return sessionDestroy{g.anyCase(g.id("session"))} }
func (g *Generator) renewSession() request   { return sessionRenew{g.anyCase(g.id("session"))} }

func (g *Generator) readSessions() request {
	return pick(g, sessionRead{}, sessionRead{id: g.anyCase(g.id("session"))}, sessionRead{node: g.nodeName()})
}
