// Package detrt makes the Go runtime deterministic, and gives access to the functions that it adds to the runtime.
//
// A simulation is one testing/synctest bubble: goroutines on virtual time, which jumps ahead when
// all are blocked. In stock Go much of such a run is nondeterministic: the next runnable goroutine, the
// ready case that a select takes, the start of a map iteration, the results of crypto/rand, the
// timing of garbage collections, the addresses of objects. The patches of this package make each
// of these deterministic, given a seed. They are source replacements that sim/launch applies through `go build
// -overlay`, together with the build tag tribune_sim. [Patches] lists them, each with its
// reason. Most are short calls to functions in the files runtime_*.go.txt, which are added to package
// runtime.
//
// The patches also add a concept that Go does not have: a node. A Node is a tag that goroutines and
// timers inherit from the goroutine that starts them. It has a clock with an offset and a rate, so
// time.Now, Sleep, timers and tickers of all its code are skewed and drift together. It has its own
// stream of random numbers, which other nodes do not advance. And it can be paused or killed.
//
// A Schedule decides the order in which the goroutines of a node run; its documentation describes
// the kinds. TurnStats summarizes the interleavings of a run. Fork copies the process of a run, so that
// several futures can continue from one moment. A run with a [Pace] can [Record] the scheduler's decisions, and
// [Follow] some of them.
//
// Without the overlay (plain go build, go test) the package compiles, but Run returns an error,
// goroutines of a Node are plain goroutines, and clocks cannot be changed.
//
// Below it are overlay, which applies patches; image, each process's own package-level variables; deadlock and callstack,
// which say where a goroutine waits and where a call was made; packages, the lists of the simulator's own packages; and
// canary, programs that test the patches.
//
// This part imports no other part of sim.
package detrt
