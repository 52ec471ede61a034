// Package versions checks reads of a key/value store by the versions that they returned.
// Every put gives its key a new, higher version (Consul's ModifyIndex), and values are unique.
// So a read identifies the write that it saw, and versions order the writes. These checks are
// cheap, and independent of the linearizability checker.
//
//   - staleness.go: the age of reads, and its limits (bounded staleness: Bailis et al.,
//     Probabilistically Bounded Staleness, 2012).
//   - order.go: monotonic reads (Terry et al., Session Guarantees for Weakly Consistent Replicated
//     Data, 1994; for one key and one server, this is the part of Lamport's sequential
//     consistency, 1979, that can be checked here).
//   - durable.go: no acknowledged write is lost.
//
// There are no false positives: a read counts as stale only if a later write was certainly
// acknowledged before the read began. If the order of the writes is unknown, the read counts as
// fresh.
package versions

import (
	"math"
	"time"

	"tribune/linearizability"
)

// never is later than any time in a history. As a limit, it allows any age.
const never = time.Duration(math.MaxInt64)

// keyHistory is the known history of writes to one key.
type keyHistory struct {
	writes        []linearizability.Op     // writes that may have taken effect
	version       map[string]uint64        // the version of each value, as reads returned it
	writtenAt     map[string]time.Duration // for each value, a time by which it had certainly been written
	overwrittenBy map[string]*overwrite    // caches the result of firstOverwrite for each value
}

// overwrite is the first acknowledged write that is certainly newer than the result of a read.
type overwrite struct {
	ackedAt time.Duration // when it was acknowledged; never if there is no such write
	write   linearizability.Op
}

// groupByKey groups a history by key.
func groupByKey(history []linearizability.Op) map[string]*keyHistory {
	all := map[string]*keyHistory{}
	for _, o := range history {
		k := all[o.Key]
		if k == nil {
			k = &keyHistory{
				version: map[string]uint64{}, writtenAt: map[string]time.Duration{},
				overwrittenBy: map[string]*overwrite{},
			}
			all[o.Key] = k
		}
		switch {
		case o.Kind != linearizability.Get && mayHaveTakenEffect(o):
			k.writes = append(k.writes, o)
			if o.Outcome == linearizability.OK && isPut(o) {
				k.markWritten(o.Value, o.Return)
			}
		case o.Kind == linearizability.Get && o.Outcome == linearizability.OK && o.Found:
			k.markWritten(o.Seen, o.Return)
			k.version[o.Seen] = max(k.version[o.Seen], o.SeenAt)
		}
	}
	return all
}

func (k *keyHistory) markWritten(value string, at time.Duration) {
	if prev, ok := k.writtenAt[value]; !ok || at < prev {
		k.writtenAt[value] = at
	}
}

// mayHaveTakenEffect reports whether a write may have taken effect: its outcome is unknown, or it was acknowledged
// and its condition, if any, held.
func mayHaveTakenEffect(o linearizability.Op) bool {
	conditional := o.Kind == linearizability.CAS || o.Kind == linearizability.DeleteCAS
	return o.Outcome == linearizability.Unknown || o.Outcome == linearizability.OK && (!conditional || o.Done)
}

func isPut(o linearizability.Op) bool {
	return o.Kind == linearizability.Put || o.Kind == linearizability.CAS
}

// firstOverwrite returns the first acknowledged write that certainly came after the one that a read
// returned.
func (k *keyHistory) firstOverwrite(read linearizability.Op) overwrite {
	if !read.Found {
		return k.firstWriteAfterDelete(read)
	}
	if c := k.overwrittenBy[read.Seen]; c != nil {
		return *c
	}
	first := overwrite{ackedAt: never}
	version := k.version[read.Seen]
	writtenAt := k.writtenAt[read.Seen]
	for i := range k.writes {
		w := &k.writes[i] // avoid copies: operations are large, and there are many
		if w.Outcome != linearizability.OK || w.Return >= first.ackedAt || isPut(*w) && w.Value == read.Seen {
			continue
		}
		later := w.Call > writtenAt
		if version != 0 && isPut(*w) {
			if v := k.version[w.Value]; v != 0 {
				later = v > version
			}
		}
		if later {
			first = overwrite{w.Return, *w}
		}
	}
	k.overwrittenBy[read.Seen] = &first
	return first
}

// firstWriteAfterDelete is like firstOverwrite, for a read that found no entry: it returns the first acknowledged
// put after the last deletion that the read may have seen, or none if such a deletion has an unknown outcome.
func (k *keyHistory) firstWriteAfterDelete(read linearizability.Op) overwrite {
	deletedAt := time.Duration(-1)
	for i := range k.writes {
		w := &k.writes[i]
		if w.Call >= read.Return || isPut(*w) {
			continue
		}
		if deletedAt = max(deletedAt, w.Return); w.Outcome != linearizability.OK {
			return overwrite{ackedAt: never}
		}
	}
	first := overwrite{ackedAt: never}
	for i := range k.writes {
		w := &k.writes[i]
		if w.Outcome == linearizability.OK && w.Call > deletedAt && w.Return < first.ackedAt && isPut(*w) {
			first = overwrite{w.Return, *w}
		}
	}
	return first
}
