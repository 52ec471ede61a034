package local

import (
	"cmp"
	"fmt"
	"slices"

	"tribune/impl/api"
	"tribune/impl/api/names"
)

// The ID of a check is unique in its node, so a definition with the ID of another owner's check takes that check away. Its
// service would then pass although it is dead. An owner is a service, or the node.
//
// A request is not refused for that, since programs move a check to their successor. In the configuration it is a mistake,
// usually a copied file, and each owner keeps its check.

// describeOwner names the owner of a check with a ServiceID.
func describeOwner(serviceID string) string {
	if serviceID == "" {
		return "the node"
	}
	return fmt.Sprintf("the service %q", serviceID)
}

// releaseChecks is called before definitions are registered. Of those that take a check from another owner it warns, and
// deletes their saved results, which say nothing about the new owner. The caller holds changeMu.
func (s *State) releaseChecks(fromConfig bool, definitions ...api.CheckDefinition) error {
	var moved []string
	for _, d := range definitions {
		old := s.activeCheck(d.CheckID)
		if old == nil || names.Equal(old.ServiceID, d.ServiceID) {
			continue
		}
		moved = append(moved, d.CheckID)
		if !fromConfig || !old.fromConfig { // the configuration says which checks the former owner has now
			s.warnOfMove(d.CheckID, old.ServiceID, d.ServiceID)
		}
	}
	return s.files.removeAll(ttlResultsDir, moved...)
}

func (s *State) warnOfMove(checkID, from, to string) {
	s.log.Warn("a check is taken from its owner, which may now pass without it; give each check its own ID",
		"check", checkID, "from", describeOwner(from), "to", describeOwner(to))
}

// Warnings describes the definitions that share the ID of a check.
func (d Definitions) Warnings() []string {
	_, warnings := d.withDistinctChecks()
	return warnings
}

// A claim is a definition of a check in the configuration.
type claim struct {
	*api.CheckDefinition
	fallback string // the ID that it gets if it must give up its own
	stem     string // to which a number is added if that is taken too
}

// claims returns a copy of d in which each check has its ID and its ServiceID, and lists these checks in the order of their
// registration.
func (d Definitions) claims() (Definitions, []claim) {
	d = Definitions{Services: slices.Clone(d.Services), Checks: slices.Clone(d.Checks)}
	var all []claim
	defined := idSet{}
	for i := range d.Services {
		n := &d.Services[i]
		n.ID = cmp.Or(n.ID, n.Name)
		defined[keyOf(n.ID)] = true
		n.Check, n.Checks = nil, embeddedChecks(*n)
		for j := range n.Checks {
			all = append(all, claim{&n.Checks[j], defaultCheckID(n.ID, j, len(n.Checks)), "service:" + n.ID})
		}
	}
	for i := range d.Checks {
		c := &d.Checks[i]
		c.CheckID = cmp.Or(c.CheckID, c.Name)
		id := fallbackID(*c, defined)
		all = append(all, claim{c, id, id})
	}
	return d, all
}

// fallbackID returns the fallback of a check that is defined apart from its owner. defined are the services of the configuration.
func fallbackID(c api.CheckDefinition, defined idSet) string {
	switch {
	case c.ServiceID == "":
		return "node:" + c.CheckID
	case defined[keyOf(c.ServiceID)]:
		return "service:" + c.ServiceID
	}
	// The service comes from a request, whose checks may have any of its default IDs. This check would replace one.
	return "check:" + c.ServiceID + ":" + c.CheckID
}

// withDistinctChecks returns a copy of d in which no two owners share the ID of a check, and a warning for each definition
// whose ID a later one has too. The last one keeps the ID. Those of other owners get their fallbacks, or else the first free
// numbers; one of the same owner is replaced by it.
func (d Definitions) withDistinctChecks() (_ Definitions, warnings []string) {
	d, claims := d.claims()
	holders := map[key]*api.CheckDefinition{}
	for _, c := range claims {
		holders[keyOf(c.CheckID)] = c.CheckDefinition
	}
	for _, c := range claims {
		holder := holders[keyOf(c.CheckID)]
		if holder == c.CheckDefinition {
			continue
		}
		owner := describeOwner(c.ServiceID)
		if names.Equal(holder.ServiceID, c.ServiceID) {
			warnings = append(warnings, fmt.Sprintf("%s has two checks with the ID %q, and only the last one runs; "+
				"give each check its own ID", owner, holder.CheckID))
			continue
		}
		id := c.fallback
		for n := 1; holders[keyOf(id)] != nil; n++ {
			id = fmt.Sprintf("%s:%d", c.stem, n)
		}
		warnings = append(warnings, fmt.Sprintf("%s and %s share the check ID %q, so the check of the first has the ID %q; "+
			"give each check its own ID", owner, describeOwner(holder.ServiceID), holder.CheckID, id))
		c.CheckID = id
		holders[keyOf(id)] = c.CheckDefinition
	}
	return d, warnings
}

// separateChecks returns d.withDistinctChecks, and logs its warnings.
func (s *State) separateChecks(d Definitions) Definitions {
	d, warnings := d.withDistinctChecks()
	for _, w := range warnings {
		s.log.Warn(w)
	}
	return d
}
