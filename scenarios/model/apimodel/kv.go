package apimodel

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"
)

type entry struct {
	Key       string
	Value     []byte
	Flags     uint64
	Session   string
	LockIndex uint64
	indexes
}

// lockDelay records the lock-delay of a key. It starts at index, when the lock ends without a release.
type lockDelay struct {
	index      uint64
	delay      time.Duration
	longest    time.Duration // of delay and the delays that it has replaced, which may still run
	delayEnded bool          // the key has been locked since, or the record was reaped
}

// startDelay starts the lock-delay of a key.
func (s *step) startDelay(key string, delay time.Duration) {
	next := lockDelay{index: s.index, delay: delay, longest: delay}
	if running := s.lockDelays[key]; !running.delayEnded {
		next.longest = max(delay, running.longest)
	}
	s.lockDelays[key] = next
}

// kvWrite is a write of the KV store, or any KV operation of a transaction.
type kvWrite struct {
	Verb    string
	Key     string
	Value   []byte
	Flags   uint64
	Index   uint64
	Session string
}

func (w kvWrite) signature() string { return "kv " + canonical(marshal(w)) }

func (w kvWrite) encode() message {
	m := message{method: http.MethodPut, path: "/v1/kv/" + w.Key, query: url.Values{}, body: w.Value}
	if strings.HasPrefix(w.Verb, "delete") {
		m.method = http.MethodDelete
	}
	if w.Flags != 0 {
		m.query.Set("flags", fmt.Sprint(w.Flags))
	}
	switch w.Verb {
	case "cas", "delete-cas":
		m.query.Set("cas", fmt.Sprint(w.Index))
	case "lock":
		m.query.Set("acquire", w.Session)
	case "unlock":
		m.query.Set("release", w.Session)
	case "delete-tree":
		m.query.Set("recurse", "")
	}
	return m
}

func (w kvWrite) apply(s *step) response {
	if w.Verb == "lock" && slices.Contains(s.delayed, w.Key) {
		return ok(false)
	}
	done, err := s.writeKey(w)
	if err != nil {
		return refuse("%v", err)
	}
	return ok(done)
}

// writeKey applies a write if its condition holds, and reports whether the condition held.
func (s *step) writeKey(w kvWrite) (bool, error) {
	old, exists := s.keys[w.Key]
	next := old
	next.Key, next.Value, next.Flags = w.Key, w.Value, w.Flags
	if (w.Verb == "lock" || w.Verb == "unlock") && w.Session == "" {
		return false, errors.New("missing session")
	}
	switch w.Verb {
	case "cas":
		if old.ModifyIndex != w.Index {
			return false, nil
		}
	case "lock":
		if err := s.checkSessionExists(w.Session); err != nil {
			return false, err
		}
		if old.Session != "" && old.Session != w.Session ||
			!s.lockDelays[w.Key].delayEnded && s.lockDelays[w.Key].index > s.asOf {
			return false, nil
		}
		if old.Session == "" {
			next.Session, next.LockIndex = w.Session, max(old.LockIndex, s.maxLockIndex[w.Key])+1
			delete(s.maxLockIndex, w.Key)
		}
		s.endDelay(w.Key)
	case "unlock":
		if old.Session != w.Session {
			return false, nil
		}
		next.Session = ""
	case "delete", "delete-cas":
		if w.Verb == "delete-cas" && exists && old.ModifyIndex != w.Index {
			return false, nil
		}
		s.deleteKey(w.Key)
		return true, nil
	case "delete-tree":
		s.deleteTree(w.Key)
		return true, nil
	}
	if !exists || !bytes.Equal(old.Value, next.Value) || old.Flags != next.Flags || old.Session != next.Session {
		next.indexes = s.stamp(old.indexes)
		s.keys[w.Key] = next
	}
	return true, nil
}

func (s *step) endDelay(key string) {
	if l, found := s.lockDelays[key]; found && !l.delayEnded {
		l.delayEnded, s.changed = true, true
		s.lockDelays[key] = l
	}
}

func (s *step) deleteKey(key string) {
	if remove(s, s.keys, key) {
		s.tombstones[key] = s.index
	}
}

func (s *step) deleteTree(prefix string) {
	tree := s.tree(prefix)
	if len(tree) == 0 {
		return
	}
	for _, e := range tree {
		remove(s, s.keys, e.Key)
	}
	maps.DeleteFunc(s.tombstones, func(key string, _ uint64) bool { return strings.HasPrefix(key, prefix) })
	s.tombstones[prefix] = s.index
}

func (s state) tree(prefix string) []entry {
	return rows(s.keys, func(e entry) bool { return strings.HasPrefix(e.Key, prefix) })
}

// kvRead reads a key or a tree.
type kvRead struct {
	key       string
	form      string // "", "raw", "recurse" or "keys"
	separator string
}

func (r kvRead) encode() message {
	q := params("separator", r.separator)
	if r.form != "" {
		q.Set(r.form, "")
	}
	return get("/v1/kv/"+r.key, q)
}

func (r kvRead) lists() bool { return r.form == "recurse" || r.form == "keys" }

func (r kvRead) apply(s *step) response {
	if r.lists() {
		return r.list(s)
	}
	switch e, found := s.keys[r.key]; {
	case !found:
		return response{status: http.StatusNotFound}.withIndex(0)
	case r.form == "raw":
		return response{status: http.StatusOK, text: string(e.Value)}.withIndex(e.ModifyIndex)
	default:
		return ok([]entry{e}).withIndex(e.ModifyIndex)
	}
}

func (r kvRead) list(s *step) response {
	var index uint64
	for key, deleted := range s.tombstones {
		if strings.HasPrefix(key, r.key) {
			index = max(index, deleted)
		}
	}
	tree := s.tree(r.key)
	for _, e := range tree {
		index = max(index, e.ModifyIndex)
	}
	tree = visible(s, tree)
	var names []string
	for _, e := range tree {
		if folder, _, cut := strings.Cut(e.Key[len(r.key):], r.separator); cut && r.separator != "" {
			e.Key = r.key + folder + r.separator
		}
		names = append(names, e.Key)
	}
	switch {
	case len(tree) == 0:
		return response{status: http.StatusNotFound}.withIndex(index)
	case r.form == "keys":
		return ok(slices.Compact(names)).withIndex(index)
	}
	return ok(tree).withIndex(index)
}

// reap applies the leader's tombstone GC: it removes the tombstones and ends the lock-delays up to an index.
func (s *step) reap(upTo uint64) {
	maps.DeleteFunc(s.tombstones, func(_ string, index uint64) bool { return index <= upTo })
	for key, l := range s.lockDelays {
		if l.index <= upTo {
			s.endDelay(key)
		}
	}
	s.reapIndex, s.changed = upTo, true
}

// restore replaces the state by a saved one. Running lock-delays continue, a key that loses its holder starts one,
// and a key's next LockIndex is above its value before the restore.
func (s *step) restore(saved state) {
	old := s.state
	s.state, s.changed = saved.clone(), true
	s.restoreIndex, s.reapIndex = s.index, old.reapIndex
	for key, l := range old.lockDelays {
		if _, found := s.lockDelays[key]; !found || !l.delayEnded {
			s.lockDelays[key] = l
		}
	}
	for key, e := range old.keys {
		old.maxLockIndex[key] = max(old.maxLockIndex[key], e.LockIndex)
		if delay := old.sessions[e.Session].lockDelay(); delay > 0 && s.keys[key].Session != e.Session {
			s.startDelay(key, delay)
		}
	}
	for key, lockIndex := range old.maxLockIndex {
		if lockIndex > s.keys[key].LockIndex {
			s.maxLockIndex[key] = max(s.maxLockIndex[key], lockIndex)
		}
	}
}
