package format

import (
	"fmt"

	"tribune/scenarios/spec"
	"tribune/scenarios/workload"
	"tribune/sim/casefile"
)

// allGroups returns a map with every key that a file may use for a group of clients, since an
// inlined map accepts only the keys that it already has.
func allGroups[V any]() map[string]V {
	var zero V
	all := map[string]V{}
	for _, g := range workload.Groups() {
		all[g.Key], all[spec.FileKey(g.Key)] = zero, zero
	}
	return all
}

// resolveGroups rekeys the values read from one section of a file by Group.Key. A file may name a group by its current
// key (spec.FileKey) or by its older one (Group.Key), but not by both.
func resolveGroups[V any](file, section string, values map[string]V, lines casefile.Lines) error {
	for _, g := range workload.Groups() {
		key := spec.FileKey(g.Key)
		if key == g.Key {
			continue
		}
		switch line, olderLine := lines[section+"."+key], lines[section+"."+g.Key]; {
		case line > 0 && olderLine > 0:
			return fmt.Errorf("%s:%d: %q is an older name of %q; give only one of them", file, olderLine, g.Key, key)
		case line < 0: // a setting overrides the file
			values[g.Key] = values[key]
		case olderLine != 0:
			lines[section+"."+key] = olderLine
		default:
			values[g.Key] = values[key]
		}
		delete(values, key)
	}
	return nil
}

// withFileKeys returns a copy of values keyed by spec.FileKey, for writing.
func withFileKeys[V any](values map[string]V) map[string]V {
	if len(values) == 0 {
		return nil
	}
	renamed := map[string]V{}
	for group, v := range values {
		renamed[spec.FileKey(group)] = v
	}
	return renamed
}
