package main

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"tribune/sim/exercise/untested"
	"tribune/sim/explore/worker"
)

// ledger is an in-memory copy of a campaign's stored data. It must be reloaded after any method fails.
//
// The state is saved last. Findings and entries of the corpus are written before it, idempotently.
type ledger struct {
	store    *store
	state    state
	revision uint64             // the state's revision in the bucket; 0 if it was never saved
	findings map[string]finding // by id, for state.Causes
	features map[string]bool    // all features in the corpus; users see them as "states"
	growth   []growthPoint      // one for each entry of the corpus that added a feature
}

// growthPoint is the number of features in the corpus after the case with this number was added.
type growthPoint struct {
	Number uint64
	States int
}

// openLedger reads only the state; see load.
func openLedger(ctx context.Context, s *store) (l *ledger, err error) {
	l = &ledger{store: s, findings: map[string]finding{}, features: map[string]bool{}}
	l.state, l.revision, err = get[state](ctx, s, stateKey)
	l.state.FirstInput = cmp.Or(l.state.FirstInput, l.state.Identity.Input)
	return l, err
}

// load reads the findings and the corpus.
func (l *ledger) load(ctx context.Context) error {
	for _, c := range l.state.Causes {
		f, revision, err := get[finding](ctx, l.store, findingKey+c.Finding)
		if err != nil {
			return err
		}
		if revision == 0 { // this replica may lag
			return fmt.Errorf("the finding %s is missing", c.Finding)
		}
		l.findings[c.Finding] = f
	}
	return l.store.readCorpus(ctx, l.state.Identity.Input, l.state.FirstInput, new(uint64), func(e worker.Entry) error {
		l.addFeatures(e)
		return nil
	})
}

// save writes the state. It fails if the stored state is no longer at l.revision.
func (l *ledger) save(ctx context.Context) error {
	revision, err := l.store.bucket.Update(ctx, stateKey, encode(l.state), l.revision)
	if err != nil {
		return fmt.Errorf("save the state: %w", err)
	}
	l.revision = revision
	return nil
}

// renew starts a search with a new identity. It keeps the corpus of each input, and does not reuse the numbers of
// counted cases.
func (l *ledger) renew(id identity) {
	l.state = state{Identity: id, FirstInput: l.state.FirstInput, Last: l.state.Last, Outstanding: l.state.Outstanding}
}

// record adds a result, and reports whether it counted a case. It ignores duplicates and the results of
// another identity.
func (l *ledger) record(ctx context.Context, r result) (counted bool, err error) {
	switch {
	case r.Identity != l.state.Identity:
		return false, nil
	case r.Shrunk != nil:
		f, known := l.findings[r.Finding]
		if !known || f.Shrunk != nil {
			return false, nil
		}
		f.Shrunk = r.Shrunk
		return false, l.putFinding(ctx, f)
	case !l.state.Outstanding.remove(r.Number):
		return false, nil
	}
	l.state.Cases++
	l.state.Busy += r.Took
	var gaps []untested.Gap // none for a case that has failed: a campaign with findings needs no other reason to fail
	if r.Gaps != nil {
		gaps = *r.Gaps
	}
	if r.Unusual {
		l.state.Shared.AddUnusual(gaps)
	} else {
		l.state.Shared.Add(gaps)
	}
	switch {
	case r.Failure != nil:
		err = l.addFailure(ctx, finding{Identity: r.Identity, Number: r.Number, Failure: *r.Failure})
	case r.Entry != nil && l.addFeatures(*r.Entry): // another worker may have reached the same states meanwhile
		err = publish(ctx, l.store, "corpus", corpusEntry{*r.Entry, r.Identity.Input})
	}
	return true, err
}

func (l *ledger) addFailure(ctx context.Context, f finding) error {
	id := f.id()
	if i := slices.IndexFunc(l.state.Causes, func(c cause) bool { return c.Finding == id }); i >= 0 {
		l.state.Causes[i].Cases++
		return nil
	}
	l.state.Causes = append(l.state.Causes, cause{id, 1})
	return l.putFinding(ctx, f)
}

func (l *ledger) putFinding(ctx context.Context, f finding) error {
	l.findings[f.id()] = f
	return put(ctx, l.store, findingKey+f.id(), f)
}

// addFeatures adds the features of an entry, and reports whether any is new.
func (l *ledger) addFeatures(e worker.Entry) bool {
	before := len(l.features)
	for _, f := range e.Features {
		l.features[f] = true
	}
	if len(l.features) == before {
		return false
	}
	l.growth = append(l.growth, growthPoint{e.Number, len(l.features)})
	return true
}

// status returns a snapshot of the ledger.
func (l *ledger) status(name string) status {
	s := status{
		Name: name, Build: l.state.Identity.Build, Cases: l.state.Cases, Busy: l.state.Busy, Elapsed: l.state.Elapsed,
		Total: l.state.Last - l.state.Outstanding.size(), States: len(l.features), Growth: slices.Clip(l.growth),
		Untested: l.state.Shared.Conclusive(),
	}
	for _, c := range l.state.Causes {
		s.Findings = append(s.Findings, group{l.findings[c.Finding], name, c.Cases})
	}
	return s
}
