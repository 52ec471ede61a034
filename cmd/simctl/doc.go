// Command simctl runs scenarios: real agents in a simulated world.
//
// It needs the patched runtime of sim/detrt, which go run and go install cannot provide, so it starts in two stages.
// Those commands build only bootstrap.go, which builds main.go with the patches and executes the result.
// "simctl build" writes the second stage to a file, which runs scenarios without Go or the sources.
package main
