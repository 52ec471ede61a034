package versions

import (
	"cmp"
	"fmt"
	"slices"

	"tribune/linearizability"
)

// Order reports reads that went backwards, and inconsistent versions:
//
//   - Stale reads from one process of a server, by any clients, are monotonic: a read that
//     begins after another has ended returns no earlier version. A running server keeps all
//     that it has applied. A client that changes servers, or uses a restarted one, may read
//     an earlier version.
//   - Default reads from one process of a server are monotonic too. The server forwards them to
//     the leader of the latest term that it knows, and a new leader first applies all entries
//     that an earlier leader may have applied. (Consul's documentation promises less: these reads
//     may return an earlier version after a leader change.)
//   - Consistent reads are monotonic over all servers.
//   - In all reads, a version of a key has one value, and a value has one version.
//
// Operations whose incarnation (Op.Life) is 0 are left out of the checks per server.
func Order(history []linearizability.Op) []string {
	violations := checkUnique(history)
	for _, a := range Monotonic(history) {
		violations = append(violations, a.Text)
	}
	return violations
}

// Monotonic returns the reads that went backwards, by the first three rules of [Order]. The operations of an anomaly are
// that read and the earlier one.
func Monotonic(history []linearizability.Op) (violations []linearizability.Anomaly) {
	groups := map[string][]linearizability.Op{}
	var names []string
	for _, o := range history {
		if o.Kind != linearizability.Get || o.Outcome != linearizability.OK {
			continue
		}
		name := ""
		switch {
		case o.Mode == "consistent":
			name = "consistent reads of " + o.Key
		case o.Life > 0:
			name = fmt.Sprintf("%s reads of %s from %s, process %d,", o.Mode, o.Key, o.ServedBy, o.Life)
		default:
			continue
		}
		if groups[name] == nil {
			names = append(names, name)
		}
		groups[name] = append(groups[name], o)
	}
	for _, name := range names {
		violations = append(violations, checkMonotonic(name, groups[name])...)
	}
	return violations
}

// lowerBound is the oldest version that a read may return. If deleted is set, that version was deleted,
// so a read must return a later one.
type lowerBound struct {
	version uint64
	deleted bool
	read    linearizability.Op // the read that set the bound
}

// checkMonotonic visits reads in the order of their calls, and compares each with the reads that had
// ended before it.
func checkMonotonic(name string, reads []linearizability.Op) []linearizability.Anomaly {
	byCall := slices.Clone(reads)
	byReturn := slices.Clone(reads)
	slices.SortStableFunc(byCall, func(a, b linearizability.Op) int { return cmp.Compare(a.Call, b.Call) })
	slices.SortStableFunc(byReturn, func(a, b linearizability.Op) int { return cmp.Compare(a.Return, b.Return) })
	var violations []linearizability.Anomaly
	bound := lowerBound{}
	next := 0
	boundAtCall := map[linearizability.Op]uint64{} // for each read that found no entry
	for _, o := range byCall {
		for ; next < len(byReturn) && byReturn[next].Return < o.Call; next++ {
			bound = bound.advance(byReturn[next], boundAtCall)
		}
		switch {
		case !o.Found:
			boundAtCall[o] = bound.version
		case o.SeenAt < bound.version, o.SeenAt == bound.version && bound.deleted:
			text := fmt.Sprintf("%s went back: client %d read %s at %v, and client %d had read %s at %v",
				name, o.Client, describeRead(o), o.Call, bound.read.Client, describeRead(bound.read),
				bound.read.Return)
			violations = append(violations, linearizability.Anomaly{Kind: linearizability.IndexWentBack, Key: o.Key,
				At: o.Call, Text: text, Ops: []int{o.ID, bound.read.ID}})
		}
	}
	return violations
}

// advance returns the lower bound after a read has ended.
func (b lowerBound) advance(o linearizability.Op, boundAtCall map[linearizability.Op]uint64) lowerBound {
	version := o.SeenAt
	if !o.Found {
		version = boundAtCall[o]
	}
	if version > b.version || version == b.version && !o.Found && !b.deleted {
		return lowerBound{version, !o.Found, o}
	}
	return b
}

// checkUnique reports versions with two values, and values with two versions.
func checkUnique(history []linearizability.Op) []string {
	type version struct {
		key   string
		index uint64
	}
	type value struct{ key, text string }
	values := map[version]string{}
	versions := map[value]uint64{}
	var violations []string
	for _, o := range history {
		if o.Kind != linearizability.Get || o.Outcome != linearizability.OK || !o.Found {
			continue
		}
		v := version{o.Key, o.SeenAt}
		t := value{o.Key, o.Seen}
		if other, ok := values[v]; ok && other != o.Seen {
			violations = append(violations, fmt.Sprintf("client %d read %s at %v, but version %d had been %s",
				o.Client, describeRead(o), o.Return, o.SeenAt, other))
		}
		if other, ok := versions[t]; ok && other != o.SeenAt {
			violations = append(violations, fmt.Sprintf("client %d read %s at %v, but that value had version %d", o.Client,
				describeRead(o), o.Return, other))
		}
		values[v] = o.Seen
		versions[t] = o.SeenAt
	}
	return violations
}
