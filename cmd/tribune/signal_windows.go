package main

// metricsDumps returns nil: Windows has no SIGUSR1.
func metricsDumps() <-chan struct{} { return nil }
