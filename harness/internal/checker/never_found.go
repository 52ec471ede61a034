package checker

import (
	"fmt"

	"tribune/linearizability"
)

// NeverFound describes a workload whose reads find none of the values that it writes, or returns "". The cause is
// then more likely its configuration than a loss of data.
func NeverFound(history []linearizability.Op) string {
	written := map[string]bool{}
	misses, example := 0, ""
	for _, o := range history {
		switch {
		case o.Outcome != linearizability.OK:
		case o.Kind != linearizability.Get:
			written[o.Key] = o.Kind == linearizability.Put
		case o.Found:
			return ""
		case written[o.Key]:
			misses, example = misses+1, o.Key
		}
	}
	if misses < minComparisons {
		return ""
	}
	return fmt.Sprintf("%d reads found nothing after a write of their key, such as %s; "+
		"check the Workload's Get", misses, example)
}
