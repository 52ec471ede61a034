package harness

import (
	"reflect"

	"tribune/harness/internal/checker"
	"tribune/linearizability"
	"tribune/sim/exercise"
)

// LostWrites is a durability check for System.Anomalies that fits most HTTP services. It finds accepted writes
// that a node has lost. It also reports a test whose requests the service never accepts, or whose reads never
// return the expected value.
//
// Do must set Done on an accepted write, Found and Seen on a successful read, and ServedBy unless it is Client.At.
// Reads have the kind get or GET; all other operations are writes, and a write without a Value is a deletion. A read
// "shows" a write if its Seen contains the write's Value, not followed by a letter or digit.
//
// A read must show the last write to the same key on the same node, unless another write to that key or to a parent or
// child path (such as /notes and /notes/1) may have replaced it. Once a read shows several of the last few writes on
// its node, the key is treated as a list: each read must show the last few writes on its node, unless something may
// have been deleted since. A key is not checked if none of its reads shows such a write, since the service may store
// its values in another form. If a later read shows the write, the anomaly is a stale read.
//
// Replicas may resolve a conflict in favor of an earlier write on another node. The overwritten write counts as lost
// only if, before accepting it, its node had already shown that earlier write or a later one from the same other node.
// The nodes are treated as replicas only if some read shows a write of another node.
func LostWrites(history []linearizability.Op) []linearizability.Anomaly {
	return checker.LostWrites(history)
}

// inspectLostWrites adds a gap if the check of the system is LostWrites, but it has no read to compare with the accepted
// writes. Clients that only read need none: they have no write to lose.
func (r *run) inspectLostWrites() {
	if isLostWrites(r.system.Anomalies) && checker.HasOnlyUncheckedWrites(r.result.History) {
		r.addGap(exercise.Warning, "no read has to show a written value, so harness.LostWrites can find no lost write: "+
			"let Generate write a Value and read the same Key at the same node, or set Anomalies to a check of your own; "+
			"for a key/value store, set Workload to a harness.HTTP instead of Generate, Do and Anomalies")
	}
}

// isLostWrites reports whether check is the function LostWrites. Go has no operator that compares functions.
func isLostWrites(check func([]linearizability.Op) []linearizability.Anomaly) bool {
	return reflect.ValueOf(check).Pointer() == reflect.ValueOf(LostWrites).Pointer()
}
