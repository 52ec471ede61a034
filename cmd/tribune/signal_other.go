//go:build !windows

package main

import "syscall"

// metricsDumps returns a channel that receives after a SIGUSR1.
func metricsDumps() <-chan struct{} { return notify(syscall.SIGUSR1) }
