package checker

import (
	"time"

	"tribune/linearizability"
	"tribune/linearizability/versions"
)

// The limits of the search for a linearization, and for a small contradiction if there is none.
const (
	stepsPerOp     = 100
	explainTimeout = time.Second
)

// search looks for a linearization. It finds what the revisions cannot show: anomalies of responses without a revision,
// and a delete with an unknown outcome that would have to take effect twice.
func (s *store) search(r *Result) {
	var txns []linearizability.Txn
	allReported := true
	for _, o := range s.ops {
		if o.Txn == nil || o.Mode == Local {
			continue
		}
		txns = append(txns, s.transactions(o)...)
		if o.succeeded() && o.Position == 0 && len(s.commits) > 0 && len(items(o)) > 0 {
			allReported = false // an empty store may be at revision 0, but not one with entries
		}
	}
	verdict := linearizability.CheckTxns(txns, linearizability.Budget(stepsPerOp*(len(txns)+1)))
	switch {
	case verdict.Verdict == linearizability.Violated:
		r.Anomalies = append(linearizability.ExplainTxns(txns, verdict, explainTimeout), r.Anomalies...)
	case verdict.Verdict == linearizability.Undecided && !allReported:
		r.Weakened = "the search for a linearization reached its limit, and some reads report no revision"
	}
}

// transactions converts an operation for the search. To keep the search short, it leaves out conditions that failed,
// and puts with an unknown outcome that no client has seen, with the conditions that may name them.
func (s *store) transactions(o *Op) (all []linearizability.Txn) {
	t := linearizability.Txn{ID: o.ID, Client: o.Client, Outcome: o.Outcome, Call: o.Call, Return: o.Return}
	c, committed := s.commits[o]
	if !o.succeeded() && !committed {
		for _, step := range s.possibleWrites(o) {
			if step.Kind == linearizability.Delete {
				t.Steps = []linearizability.Step{{Verb: linearizability.StepDelete, Key: step.Key}}
				all = append(all, t)
			}
		}
		return all
	}
	if !o.succeeded() {
		t.Outcome, t.Return = linearizability.OK, c.source.Return
	}
	t.Done = true
	_, held := s.evaluatedAt(o)
	if held {
		for _, condition := range o.Txn.If {
			_, known := s.byRevision[condition.Revision]
			if condition.Revision > 0 && !known && s.mayHaveSeen(o, linearizability.Put, condition.Key) {
				continue // it may have guessed the revision of a put that is left out
			}
			step := linearizability.Step{Verb: linearizability.StepCheckIndex, Key: condition.Key, Index: uint64(condition.Revision)}
			if condition.Revision == 0 {
				step.Verb = linearizability.StepCheckNotExists
			}
			t.Steps = append(t.Steps, step)
		}
	}
	for _, step := range o.Txn.Branch(held) {
		next := linearizability.Step{Key: step.Key}
		switch {
		case step.Kind == linearizability.Put:
			next.Verb, next.Value, next.SeenAt = linearizability.StepSet, step.Value, uint64(c.revision)
		case step.Kind == linearizability.Delete && o.succeeded() && !step.Found:
			next.Verb = linearizability.StepCheckNotExists
		case step.Kind == linearizability.Delete:
			next.Verb = linearizability.StepDelete
		case o.succeeded() && step.At == 0:
			next.Verb = linearizability.StepGetOrEmpty
			next.Found, next.Seen, next.SeenAt = step.Found, step.Value, uint64(step.Modified)
		default: // a read without a result, or of an earlier revision
			continue
		}
		t.Steps = append(t.Steps, next)
	}
	return []linearizability.Txn{t}
}

// checkLocalReads checks that the local reads from one process of a node never return an earlier version of a key.
func (s *store) checkLocalReads() {
	var reads []linearizability.Op
	byID := map[int]*Op{}
	for _, o := range s.ops {
		if o.Txn == nil || o.Mode != Local {
			continue
		}
		byID[o.ID] = o
		for _, step := range o.Txn.Then {
			if step.At == 0 {
				read := o.Op
				read.Key, read.Found, read.Seen, read.SeenAt = step.Key, step.Found, step.Value, uint64(step.Modified)
				reads = append(reads, read)
			}
		}
	}
	for _, a := range versions.Monotonic(reads) {
		s.others.add(a.Kind, a.Key, []*Op{byID[a.Ops[0]], byID[a.Ops[1]]}, "%s", a.Text)
	}
}
