package checker

import (
	"testing"
	"time"

	"tribune/linearizability"
)

// In these tests the faults end at 10 s. Each operation is on the key x, and takes a second.

type plainOps = []linearizability.Op

func plainOp(node string, at time.Duration, kind linearizability.Kind, value string) linearizability.Op {
	o := linearizability.Op{Client: 1, ServedBy: node, Kind: kind, Key: "x", Outcome: linearizability.OK}
	o.Call, o.Return = at*time.Second, (at+1)*time.Second
	if kind == linearizability.Get {
		o.Seen, o.Found = value, value != ""
	} else {
		o.Value = value
	}
	return o
}

func putAt(node string, at time.Duration, value string) linearizability.Op {
	return plainOp(node, at, linearizability.Put, value)
}

func getAt(node string, at time.Duration, seen string) linearizability.Op {
	return plainOp(node, at, linearizability.Get, seen)
}

func deleteAt(node string, at time.Duration) linearizability.Op {
	return plainOp(node, at, linearizability.Delete, "")
}

func withoutResponse(o linearizability.Op) linearizability.Op {
	o.Outcome = linearizability.Unknown
	return o
}

// bothReturn is a comparison of the nodes a and b at 30 s.
func bothReturn(seen string) plainOps { return plainOps{getAt("a", 30, seen), getAt("b", 31, seen)} }

func kindOfFirst(anomalies []linearizability.Anomaly) linearizability.AnomalyKind {
	if len(anomalies) == 0 {
		return ""
	}
	return anomalies[0].Kind
}

func TestDroppedWrites(t *testing.T) {
	old := putAt("b", 1, "old")
	for _, test := range []struct {
		name           string
		history, atEnd plainOps
		exit           time.Duration // of the process of a
		isDropped      bool
	}{
		{"the node has read the value", plainOps{old, getAt("a", 11, "old"), putAt("a", 13, "new")}, bothReturn("old"), 0, true},
		{"the node has written it", plainOps{putAt("a", 11, "old"), putAt("a", 13, "new")}, bothReturn("old"), 0, true},
		{"a deletion is dropped", plainOps{putAt("a", 11, "old"), deleteAt("a", 13)}, bothReturn("old"), 0, true},
		{"the write wins", plainOps{putAt("a", 11, "old"), putAt("a", 13, "new")}, bothReturn("new"), 0, false},
		{"only another node knew", plainOps{putAt("b", 11, "old"), putAt("a", 13, "new")}, bothReturn("old"), 0, false},
		{"the writes overlap", plainOps{putAt("a", 11, "old"), putAt("a", 11, "new")}, bothReturn("old"), 0, false},
		{"it knew before a fault", plainOps{putAt("a", 5, "old"), putAt("a", 13, "new")}, bothReturn("old"), 0, false},
		{"it knew before an exit", plainOps{putAt("a", 11, "old"), putAt("a", 15, "new")}, bothReturn("old"), 13 * time.Second, false},
		{"no acknowledgment", plainOps{putAt("a", 11, "old"), withoutResponse(putAt("a", 13, "new"))}, bothReturn("old"), 0, false},
		{"the key is missing", plainOps{getAt("a", 11, ""), deleteAt("b", 12), putAt("a", 13, "new")}, bothReturn(""), 0, false},
		{"the nodes disagree", plainOps{putAt("a", 11, "old"), putAt("a", 13, "new")},
			plainOps{getAt("a", 30, "old"), getAt("b", 31, "new")}, 0, false},
	} {
		r := EventualRun{Generated: test.history, AtEnd: Responses{test.atEnd}, Healed: 10 * time.Second}
		got := DroppedWrites(r, map[string]time.Duration{"a": test.exit})
		if isDropped := kindOfFirst(got) == linearizability.LostWrite; isDropped != test.isDropped {
			t.Errorf("%s: DroppedWrites() = %+v, want a lost write: %t", test.name, got, test.isDropped)
		}
	}
}

func TestDurable(t *testing.T) {
	const lost, invented = linearizability.LostWrite, linearizability.NeverWritten
	old, newer := putAt("a", 1, "old"), putAt("a", 5, "new")
	for _, test := range []struct {
		name                string
		history, comparison plainOps
		want                linearizability.AnomalyKind
	}{
		{"an old read", plainOps{old, newer, getAt("b", 20, "old")}, bothReturn("new"), ""},
		{"a value that nobody wrote", plainOps{old, getAt("b", 3, "other")}, bothReturn("old"), invented},
		{"a replaced value", plainOps{old, newer}, bothReturn("old"), lost},
		{"all is erased", plainOps{old}, bothReturn(""), lost},
		{"nothing is written", nil, bothReturn(""), ""},
		{"a later write hides nothing", plainOps{old, deleteAt("a", 40), putAt("a", 42, "new")}, bothReturn(""), lost},
		{"a write after the comparison", plainOps{old, putAt("a", 40, "new")}, bothReturn("old"), ""},
		{"the writes overlap", plainOps{old, putAt("b", 1, "new")}, bothReturn("old"), ""},
		{"no acknowledgment", plainOps{old, withoutResponse(newer)}, bothReturn("old"), ""},
		{"a write may come late", plainOps{withoutResponse(old), newer}, bothReturn("old"), ""},
		{"a read shows that it came", plainOps{withoutResponse(old), getAt("b", 3, "old"), newer}, bothReturn("old"), lost},
		{"a deletion is lost", plainOps{old, deleteAt("a", 3)}, bothReturn("old"), lost},
		{"deleted last", plainOps{old, deleteAt("a", 3)}, bothReturn(""), ""},
		{"written after a deletion", plainOps{deleteAt("a", 1), newer}, bothReturn(""), lost},
		{"a deletion may come late", plainOps{withoutResponse(deleteAt("a", 1)), newer}, bothReturn(""), ""},
		{"the primary is silent", plainOps{old, newer}, plainOps{withoutResponse(getAt("a", 30, "")), getAt("b", 31, "old")}, ""},
	} {
		got := Durable(EventualRun{History: test.history}, Responses{test.comparison})
		if kindOfFirst(got) != test.want {
			t.Errorf("%s: Durable() = %+v, want the kind %q", test.name, got, test.want)
		}
	}
}
