package versions

import (
	"time"

	"tribune/linearizability"
)

// Beyond is the former name of [TooOld].
//
// Deprecated: Use [TooOld].
func Beyond(history []linearizability.Op, lag time.Duration) []string { return TooOld(history, lag) }

// Behind is the former name of [OlderThan].
//
// Deprecated: Use [OlderThan].
func Behind(history []linearizability.Op, mode string, limit time.Duration) []string {
	return OlderThan(history, mode, limit)
}
