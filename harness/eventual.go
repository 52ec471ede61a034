package harness

import (
	"fmt"

	"tribune/linearizability"
)

// checkEventual is the default check for the consistency Eventual. System.Agree checks that the nodes converge; this
// checks that they do not converge on something that no client has written.
func (r *Result) checkEventual(s System) error {
	if err := validateHistory(r.generatedOps()); err != nil {
		return err
	}
	return r.adoptAnomalies(s, append(r.unwrittenValues(), r.missingKeys()...))
}

// unwrittenValues finds the reads of a value that no write to their key can have stored by then.
func (r *Result) unwrittenValues() (all []linearizability.Anomaly) {
	type entry struct{ key, value string }
	writes := map[entry]linearizability.Op{}
	for _, o := range r.History {
		if o.Kind != linearizability.Get && o.Outcome != linearizability.Failed {
			writes[entry{o.Key, o.Value}] = o
		}
	}
	for _, o := range r.History {
		if o.Kind != linearizability.Get || o.Outcome != linearizability.OK || !o.Found {
			continue
		}
		if w, ok := writes[entry{o.Key, o.Seen}]; !ok || w.Call > o.Return {
			all = append(all, linearizability.Anomaly{Kind: linearizability.NeverWritten, Key: o.Key, Ops: []int{o.ID},
				Text: fmt.Sprintf("client %d read %s=%s at %.3f s from %s; no client had written that value to the key",
					o.Client, o.Key, shorten(o.Seen), o.Call.Seconds(), o.ServedBy)})
		}
	}
	return all
}

// missingKeys finds the keys that do not exist in the final comparison of the nodes, although a write of them was
// acknowledged after the faults, and no client deleted them. Any written value may win, since conflicts are often
// resolved by clocks.
func (r *Result) missingKeys() (all []linearizability.Anomaly) {
	last, deleted := map[string]linearizability.Op{}, map[string]bool{}
	for _, o := range r.History {
		switch o.Kind {
		case linearizability.Put:
			if o.Outcome == linearizability.OK && o.Call >= r.Healed {
				last[o.Key] = o
			}
		case linearizability.Delete, linearizability.DeleteCAS:
			deleted[o.Key] = true
		}
	}
	for _, byNode := range r.atEnd {
		var miss *linearizability.Op
		found := false
		for _, o := range byNode {
			if found = found || o.Found; o.Outcome == linearizability.OK {
				miss = &o
			}
		}
		if miss == nil || found || deleted[miss.Key] {
			continue
		}
		if w, ok := last[miss.Key]; ok {
			all = append(all, linearizability.Anomaly{Kind: linearizability.LostWrite, Key: w.Key, Ops: []int{miss.ID, w.ID},
				Text: fmt.Sprintf("no node has %s at %.3f s; %s acknowledged %s at %.3f s, after the faults", w.Key,
					miss.Call.Seconds(), w.ServedBy, w.Value, w.Return.Seconds())})
		}
	}
	return all
}
