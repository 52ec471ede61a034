package checker

import (
	"slices"
	"testing"
	"time"

	"tribune/linearizability"
)

const (
	ok         = linearizability.OK
	unanswered = linearizability.Unknown
)

func TestLostWrites(t *testing.T) {
	rejected := noteOp("POST", "a", "c1-1", ok)
	rejected.Done = false
	deleteChild := noteOp("DELETE", "a", "", ok)
	deleteChild.Key += "/1"
	for name, c := range map[string]struct {
		history []linearizability.Op
		want    linearizability.AnomalyKind
	}{
		"kept": {[]linearizability.Op{
			noteOp("POST", "a", "c1-1", ok), noteOp("GET", "a", "[c1-1]", ok), noteOp("GET", "a", "[c1-1]", ok)}, ""},
		"lost": {[]linearizability.Op{
			noteOp("POST", "a", "c1-1", ok), noteOp("GET", "a", "[c1-1]", ok), noteOp("GET", "a", "[]", ok)}, "lost write"},
		"late": {[]linearizability.Op{
			noteOp("POST", "a", "c1-1", ok), noteOp("GET", "a", "[]", ok), noteOp("GET", "a", "[c1-1]", ok)}, "stale read"},
		"lost, and a longer value is present": {[]linearizability.Op{
			noteOp("PUT", "a", "c1-10", ok), noteOp("GET", "a", "c1-10", ok), noteOp("PUT", "a", "c1-1", ok),
			noteOp("GET", "a", "c1-10", ok)}, "lost write"},
		"on another node": {[]linearizability.Op{
			noteOp("POST", "a", "c1-1", ok), noteOp("GET", "a", "c1-1", ok), noteOp("GET", "b", "[]", ok)}, ""},
		"replaced by an earlier write of another node": {[]linearizability.Op{
			noteOp("PUT", "b", "c2-1", ok), noteOp("PUT", "a", "c1-1", ok), noteOp("GET", "a", "c1-1", ok),
			noteOp("GET", "a", "c2-1", ok)}, ""},
		"reverted to a write of another node that had arrived": {[]linearizability.Op{
			noteOp("PUT", "b", "c2-1", ok), noteOp("GET", "a", "c2-1", ok), noteOp("PUT", "a", "c1-1", ok),
			noteOp("GET", "a", "c1-1", ok), noteOp("GET", "a", "c2-1", ok)}, "lost write"},
		"deleted earlier on another node": {[]linearizability.Op{
			noteOp("PUT", "b", "c2-1", ok), noteOp("GET", "a", "c2-1", ok), noteOp("DELETE", "b", "", ok),
			noteOp("PUT", "a", "c1-1", ok), noteOp("GET", "a", "c1-1", ok), noteOp("GET", "a", "404", ok)}, ""},
		"deleted earlier on a node that does not replicate": {[]linearizability.Op{
			noteOp("DELETE", "b", "", ok), noteOp("PUT", "a", "c1-1", ok), noteOp("GET", "a", "c1-1", ok),
			noteOp("GET", "a", "404", ok)}, "lost write"},
		"deleted": {[]linearizability.Op{
			noteOp("PUT", "a", "c1-1", ok), noteOp("GET", "a", "c1-1", ok), noteOp("DELETE", "a", "", ok),
			noteOp("GET", "a", "404", ok)}, ""},
		"deleted with unknown outcome": {[]linearizability.Op{
			noteOp("PUT", "a", "c1-1", ok), noteOp("GET", "a", "c1-1", ok), noteOp("DELETE", "a", "", unanswered),
			noteOp("GET", "a", "404", ok)}, ""},
		"replaced by a late write": {[]linearizability.Op{
			noteOp("PUT", "a", "c1-1", unanswered), noteOp("PUT", "a", "c1-2", ok), noteOp("GET", "a", "c1-2", ok),
			noteOp("GET", "a", "c1-1", ok)}, ""},
		"stored in another form": {[]linearizability.Op{
			noteOp("POST", "a", "c1-1", ok), noteOp("GET", "a", "1 note", ok)}, ""},
		"lost from a list, and a later one is present": {[]linearizability.Op{
			noteOp("POST", "a", "c1-1", ok), noteOp("POST", "a", "c1-2", ok), noteOp("GET", "a", "[c1-1 c1-2]", ok),
			noteOp("POST", "a", "c1-3", ok), noteOp("GET", "a", "[c1-1 c1-3]", ok)}, "lost write"},
		"replaced": {[]linearizability.Op{
			noteOp("PUT", "a", "c1-1", ok), noteOp("PUT", "a", "c1-2", ok), noteOp("GET", "a", "c1-2", ok)}, ""},
		"child path deleted": {[]linearizability.Op{
			noteOp("POST", "a", "c1-1", ok), noteOp("GET", "a", "[c1-1]", ok), deleteChild, noteOp("GET", "a", "[]", ok)}, ""},
		"always in another form": {slices.Repeat([]linearizability.Op{
			noteOp("POST", "a", "c1-1", ok), noteOp("GET", "a", "1 note", ok)}, minComparisons), "no read shows a value"},
		"every read gets 404": {[]linearizability.Op{
			noteOp("GET", "a", "404", ok), noteOp("GET", "a", "404", ok)}, "no request is accepted"},
		"every write is rejected": {[]linearizability.Op{
			noteOp("GET", "a", "[]", ok), rejected}, "no write is accepted"},
		"empty history": {nil, ""},
	} {
		t.Run(name, func(t *testing.T) {
			for i := range c.history {
				o := &c.history[i]
				o.ID = i
				o.Call = time.Duration(2*i) * time.Second
				o.Return = o.Call + time.Second
			}
			var got linearizability.AnomalyKind
			if all := LostWrites(c.history); len(all) > 0 {
				got = all[0].Kind
			}
			if got != c.want {
				t.Errorf("LostWrites() reports %q, want %q", got, c.want)
			}
			for i := range c.history { // if all operations are concurrent, no write can count as lost
				c.history[i].Call = 0
				c.history[i].Return = time.Minute
			}
			if all := LostWrites(c.history); len(all) > 0 && all[0].Kind == "lost write" {
				t.Errorf("LostWrites() of concurrent operations = %+v, want no lost write", all)
			}
		})
	}
}

func TestLostWritesReportsTheResponse(t *testing.T) {
	history := []linearizability.Op{
		noteOp("PUT", "a", "c1-1", ok), noteOp("GET", "a", "c1-1", ok), noteOp("GET", "a", "c1-0", ok)}
	for i := range history {
		history[i].ID, history[i].Call, history[i].Return = i, time.Duration(i)*time.Second, time.Duration(i)*time.Second
	}
	const want = "a accepted PUT /notes c1-1 at 0.000 s, but no longer has it at 2.000 s, when GET /notes returns: c1-0"
	if got := LostWrites(history); len(got) != 1 || got[0].Text != want {
		t.Errorf("LostWrites() = %+v, want the text %q", got, want)
	}
}

// noteOp is an operation on /notes.
func noteOp(kind linearizability.Kind, node, value string, outcome linearizability.Outcome) linearizability.Op {
	o := linearizability.Op{Kind: kind, Key: "/notes", ServedBy: node, Outcome: outcome}
	if kind == "GET" {
		o.Seen = value
		o.Found = value != "404"
		return o
	}
	o.Value = value
	o.Done = outcome == linearizability.OK
	return o
}

func TestUncheckedWritesOfShortHistories(t *testing.T) {
	write := linearizability.Op{Kind: "PUT", Key: "/x", Value: "v", Outcome: linearizability.OK, Done: true}
	otherRead := linearizability.Op{Kind: "GET", Key: "/y", Outcome: linearizability.OK}
	for _, c := range []struct {
		writes, reads int
		want          bool
	}{
		{0, 0, false},
		{1, 0, true},
		{9, 1, false},
		{10, 1, true},
	} {
		writes := slices.Repeat([]linearizability.Op{write}, c.writes)
		reads := slices.Repeat([]linearizability.Op{otherRead}, c.reads)
		if got := HasOnlyUncheckedWrites(slices.Concat(writes, reads)); got != c.want {
			t.Errorf("HasOnlyUncheckedWrites(%d writes, %d reads of another key) = %t, want %t", c.writes, c.reads, got, c.want)
		}
	}
}
