package fault

import "strings"

// IsInterrupted reports whether err comes from Interrupted.
//
// Deprecated: Decide by the error's [Kind]; only agents of release 0.4.0 need the mark.
func IsInterrupted(err error) bool {
	return err != nil && strings.HasSuffix(err.Error(), interruptedSuffix)
}
