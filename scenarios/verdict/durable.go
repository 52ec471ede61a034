package verdict

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"tribune/internal/text"
	"tribune/linearizability"
	"tribune/linearizability/versions"
)

// UniquePrefix begins the unique keys. Each gets a single write, so no later one can hide its loss, as in Jepsen's set test.
const UniquePrefix = "unique/"

// A Listing is the result of a consistent read of all unique keys.
type Listing struct {
	Call   time.Duration
	Values map[string]string // by key
}

// durable checks every acknowledged write of a unique key, and the last value of each other key.
func (r *Result) durable(expected string, history []linearizability.Op) {
	shared := versions.Durable(slices.Concat(history, versions.OfTransactions(r.keptTransactions())))
	summary := "the last values of " + text.Count(shared.Keys, "shared key")
	problems := shared.Lost
	checked, lost := r.Unique.lookUp(history)
	if checked > 0 {
		summary = fmt.Sprintf("%s read back, and %s", text.Count(checked, "acknowledged write"), summary)
	}
	if len(lost) > 0 {
		problems = slices.Insert(problems, 0, describeLost(lost, checked))
	}
	r.problems("durable", expected, summary, problems)
}

// lookUp returns the number of acknowledged writes that l must have, and those that it lacks, in the order of the history.
// A nil Listing checks nothing.
func (l *Listing) lookUp(history []linearizability.Op) (checked int, lost []linearizability.Op) {
	if l == nil {
		return 0, nil
	}
	for _, o := range history {
		stores := o.Kind == linearizability.Put || o.Kind == linearizability.CAS && o.Done
		acknowledged := o.Outcome == linearizability.OK && o.Return <= l.Call
		if !stores || !acknowledged || !strings.HasPrefix(o.Key, UniquePrefix) {
			continue
		}
		checked++
		if l.Values[o.Key] != o.Value {
			lost = append(lost, o)
		}
	}
	return checked, lost
}

// describeLost says how many writes are lost, and when they were acknowledged. They are in the order of their return.
func describeLost(lost []linearizability.Op, checked int) string {
	describe := func(o linearizability.Op) string {
		return fmt.Sprintf("%s, acknowledged by %s at %.3f s", o.Key, o.ServedBy, o.Return.Seconds())
	}
	share := fmt.Sprintf("%d of %s", len(lost), text.Count(checked, "acknowledged write"))
	if len(lost) == 1 {
		return fmt.Sprintf("%s is lost: %s", share, describe(lost[0]))
	}
	return fmt.Sprintf("%s are lost, from %s, to %s", share, describe(lost[0]), describe(lost[len(lost)-1]))
}
