package fault

import "fmt"

// interruptedSuffix is the mark of Interrupted. It is no Kind, since agents of earlier releases must still understand
// the error's own kind.
const interruptedSuffix = " (interrupted)"

// Interrupted marks err as the end of a request at a server that was working on it until then: the server stopped or
// lost its leadership. The mark is preserved on the wire. Only agents of release 0.4.0 read it: without it, they would
// fail blocking queries during the rolling upgrade of their servers.
func Interrupted(err error) error { return fmt.Errorf("%w%s", err, interruptedSuffix) }
