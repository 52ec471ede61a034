//go:build !tribune_sim

package main

// Whatever this file imports is compiled twice on the first run.
import "tribune/sim/launch"

func main() { launch.Ensure("tribune/cmd/simctl", false) }
