package lab

import "tribune/impl/host/hosttest"

// Output collects the output of a process or the log of an agent, from any number of goroutines.
// The zero value is empty.
type Output = hosttest.Output
