package compare

import (
	"slices"

	"tribune/scenarios/spec/measure"
)

// The trials of a table of failures all have one site. A loss that most of them show, such as more traffic, has nothing to do
// with their failures. To confirm it in each would take hours, and to list each would bury the table. So one stands for all.

// minSharing is the least number of trials that share a loss.
const minSharing = 3

// ShareLosses returns the trials of a table of failures, with each loss that most of them show left to one.
func ShareLosses(trials []Trial, accepted []AcceptedLoss) []Trial {
	trials = slices.Clone(trials)
	holders := map[measure.Name][]holder{}
	for i, t := range trials {
		for _, s := range t.unacceptedSuspects(accepted) {
			if s.verdict == worse {
				holders[s.Name] = append(holders[s.Name], holder{&trials[i], s.confirmed})
			}
		}
	}
	for _, d := range measure.Table() {
		all := holders[d.Name]
		isShared := len(all) >= minSharing && 2*len(all) > len(trials)
		if !isShared {
			continue
		}
		chosen := slices.IndexFunc(all, func(h holder) bool { return h.confirmed })
		if chosen < 0 {
			chosen = slices.IndexFunc(all, func(h holder) bool { return h.hasSeedsLeft() })
		}
		if chosen < 0 {
			continue
		}
		for i, h := range all {
			h.shared = append(h.shared, sharedLoss{name: d.Name, others: len(all) - 1, standsForAll: i == chosen})
		}
	}
	return trials
}

// A holder is a trial in which a loss is suspected.
type holder struct {
	*Trial
	confirmed bool
}

// A sharedLoss is a loss of a trial that others seem to have too.
type sharedLoss struct {
	name         measure.Name
	others       int
	standsForAll bool // this trial gets the fresh seeds, and is listed
}

// sharing returns how a trial shares the loss of a suspect, and the zero value if it does not.
func (t Trial) sharing(s suspect) sharedLoss {
	i := slices.IndexFunc(t.shared, func(l sharedLoss) bool { return l.name == s.Name })
	if i < 0 || s.verdict != worse {
		return sharedLoss{}
	}
	return t.shared[i]
}

// isLeftToAnother reports whether another trial stands for this one.
func (l sharedLoss) isLeftToAnother() bool { return l.others > 0 && !l.standsForAll }
