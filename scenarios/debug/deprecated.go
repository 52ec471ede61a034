package debug

import "tribune/sim/debugger"

// Deprecated: Use [debugger.Session].
type Session = debugger.Session

// Deprecated: Use [debugger.ErrQuit].
var ErrQuit = debugger.ErrQuit
