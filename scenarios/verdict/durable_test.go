package verdict

import (
	"strings"
	"testing"
	"time"

	"tribune/linearizability"
	"tribune/scenarios/spec"
	"tribune/scenarios/verdict/outage"
)

func TestDurableLooksForEachWrite(t *testing.T) {
	write := func(kind linearizability.Kind, name string, at time.Duration, outcome linearizability.Outcome) linearizability.Op {
		return linearizability.Op{Kind: kind, Key: UniquePrefix + name, Value: name, Done: true, ServedBy: "s1",
			Outcome: outcome, Call: at, Return: at}
	}
	history := []linearizability.Op{
		write(linearizability.Put, "a", 1*second, linearizability.OK),
		write(linearizability.CAS, "b", 2*second, linearizability.OK),
		write(linearizability.Put, "c", 3*second, linearizability.OK),
		write(linearizability.Put, "d", 4*second, linearizability.Unknown),
		write(linearizability.Put, "e", 5*second, linearizability.Failed),
		write(linearizability.Delete, "f", 6*second, linearizability.OK),
	}
	listing := func(names ...string) *Listing {
		l := &Listing{Call: minute, Values: map[string]string{}}
		for _, name := range names {
			l.Values[UniquePrefix+name] = name
		}
		return l
	}
	restore := []outage.Span{{From: 2 * second, To: 10 * second}}
	for _, c := range []struct {
		name    string
		listing *Listing
		losses  []outage.Span
		want    string
	}{
		{"all are there", listing("a", "b", "c"), nil, "holds: 3 acknowledged writes read back"},
		{"no final read", nil, nil, "holds: the last values"},
		{"two are missing", listing("c", "d"), nil, "violated: 2 of 3 acknowledged writes are lost, " +
			"from unique/a, acknowledged by s1 at 1.000 s, to unique/b, acknowledged by s1 at 2.000 s"},
		{"a restore undoes two", listing("a"), restore, "holds: 1 acknowledged write read back"},
		{"a restore undoes too much", listing(), restore, "violated: 1 of 1 acknowledged write is lost: unique/a"},
	} {
		r := Result{History: history, Unique: c.listing, Losses: c.losses}
		r.durable(spec.Holds, r.keptHistory())
		if got := r.Verdicts[0].Got + ": " + r.Verdicts[0].Text; !strings.HasPrefix(got, c.want) {
			t.Errorf("%s: durable() = %q, want it to begin with %q", c.name, got, c.want)
		}
	}
}
