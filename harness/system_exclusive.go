package harness

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"tribune/sim/exercise"
)

// An overlap is a period in which several nodes have a role of System.Exclusive.
type overlap struct {
	role  string
	since time.Duration
}

// validateExclusive returns an error for a role of s.Exclusive that no two nodes can have, since its check could not fail.
func (s System) validateExclusive() error {
	for _, role := range slices.Sorted(maps.Keys(s.Exclusive)) {
		_, hasLine := s.RoleLines[role]
		switch {
		case role == "" || !s.hasStates():
			return fmt.Errorf("System.Exclusive: %q must be a role that State, AskState or RoleLines reports", role)
		case len(s.RoleLines) > 0 && !hasLine:
			return fmt.Errorf("System.Exclusive: RoleLines has no role %q", role)
		}
		if err := notNegative(fmt.Sprintf("System.Exclusive[%q]", role), s.Exclusive[role]); err != nil {
			return err
		}
	}
	return nil
}

// checkExclusive reports the roles of System.Exclusive that several nodes have had for too long.
func (r *roles) checkExclusive(now time.Duration) {
	var current []overlap
	for _, role := range slices.Sorted(maps.Keys(r.system.Exclusive)) {
		holders := r.activeHolders(role)
		if len(holders) < 2 {
			continue
		}
		o := overlap{role: role, since: now}
		if i := slices.IndexFunc(r.overlaps, func(old overlap) bool { return old.role == role }); i >= 0 {
			o = r.overlaps[i]
		}
		current = append(current, o)
		if limit := r.system.Exclusive[role]; now-o.since >= limit {
			r.world.Violate(KindNotExclusive, "%s have had the role %s together for %v, since %.3f s",
				strings.Join(holders, " and "), role, limit, o.since.Seconds())
		}
	}
	r.overlaps = current
}

// activeHolders returns the nodes that report a role, and are not paused. A paused process cannot resign.
func (r *roles) activeHolders(role string) (nodes []string) {
	for _, name := range r.system.Nodes {
		if last := r.reports[name]; last != nil && last.state.Role == role && !r.world.Node(name).Paused() {
			nodes = append(nodes, name)
		}
	}
	return nodes
}

// inspectExclusiveRoles adds a gap for each role of System.Exclusive that no node has ever had.
func (r *run) inspectExclusiveRoles() {
	for _, role := range slices.Sorted(maps.Keys(r.system.Exclusive)) {
		if !slices.ContainsFunc(r.roles.intervals, func(iv RoleInterval) bool { return iv.Role == role }) {
			r.addGap(exercise.Warning, "no node ever had the role %s, so System.Exclusive checks nothing: "+
				"compare RoleLines, State or AskState with the program", role)
		}
	}
}
