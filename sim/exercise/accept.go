package exercise

import (
	"slices"
	"strings"

	"tribune/sim/exercise/untested"
)

// The settings that accept gaps, for [Gap.Accept].
const (
	AcceptMissedFaults = "allow: {missed_faults: true}"
	AcceptWeakened     = "allow: {weakened: true}"
	AcceptUnchecked    = "allow: {unchecked: true}"
)

const (
	failingPrefix = "allow: {failing: ["
	failingSuffix = "]}"
)

// AcceptFailing returns the setting that accepts a kind of operation, or a group of clients, that does not succeed.
func AcceptFailing(kind string) string { return failingPrefix + kind + failingSuffix }

// JoinAllow returns one allow with all those that accept the gaps, since a file can have that key only once. It reports
// whether there were several to join.
func JoinAllow(gaps []untested.Gap) (line string, joined bool) {
	var failing, keys []string
	for _, g := range gaps {
		if kind, ok := strings.CutPrefix(g.Accept, failingPrefix); ok {
			failing = append(failing, strings.TrimSuffix(kind, failingSuffix))
		} else if key, ok := strings.CutPrefix(g.Accept, "allow: {"); ok {
			keys = append(keys, strings.TrimSuffix(key, "}"))
		}
	}
	slices.Sort(keys)
	keys = slices.Compact(keys)
	if len(failing)+len(keys) < 2 {
		return "", false
	}
	if len(failing) > 0 {
		keys = append(keys, "failing: ["+strings.Join(failing, ", ")+"]")
	}
	return "allow: {" + strings.Join(keys, ", ") + "}", true
}
