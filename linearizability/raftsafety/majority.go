package raftsafety

import (
	"slices"
	"strings"
)

// An entry that is committed too early is lost only if its leader fails before the followers have it, which may take
// milliseconds. So the monitor checks the rule itself, whenever a leader's commit index has advanced.

// quorum is the set of voters with which a leader commits.
type quorum struct {
	term   uint64
	voters []string
	// since is the end of the leader's log when it was first seen with these voters. Earlier voters may have committed the
	// entries up to there.
	since uint64
}

// checkStoredByMajority checks that a majority has the last entry that a leader has committed since its previous observation.
// It must be called before checkIndexes records that commit. A voter that is not observed may have any entry.
func (m *Monitor) checkStoredByMajority(inc *incarnation, leader Observation, all []Observation) {
	if inc.quorum.term != leader.Term || !slices.Equal(inc.quorum.voters, leader.Voters) {
		inc.quorum = quorum{term: leader.Term, voters: leader.Voters, since: leader.End}
	}
	if len(leader.Voters) == 0 || leader.Committed <= max(inc.committed, inc.quorum.since) {
		return
	}
	var lacking []string
	for _, o := range all {
		hasLog := o.Last > 0 // a log seems empty while it is being closed or replaced
		if hasLog && o.End < leader.Committed && slices.Contains(leader.Voters, o.ID) {
			lacking = append(lacking, o.Server)
		}
	}
	if majority := len(leader.Voters)/2 + 1; len(leader.Voters)-len(lacking) < majority {
		majorityStoresFirst.Violate(m.reporter, "%s leads in term %d and has committed entry %d, but of %d voters, %s have not stored it",
			leader.Server, leader.Term, leader.Committed, len(leader.Voters), strings.Join(lacking, ", "))
	}
}
