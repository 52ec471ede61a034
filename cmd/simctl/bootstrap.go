//go:build !tribune_sim

package main

// Keep the imports few: the first run compiles them twice, with the standard and with the deterministic runtime.
import "tribune/sim/launch"

func main() { launch.Ensure("tribune/cmd/simctl", false) }
