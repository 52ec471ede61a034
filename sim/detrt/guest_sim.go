//go:build tribune_sim

package detrt

import _ "unsafe" // for go:linkname

//go:linkname simSetHost runtime.simSetHost
func simSetHost(host func(main func()))

//go:linkname simSetNotice runtime.simSetNotice
func simSetNotice(notice func(function string))

//go:linkname simSetPace runtime.simSetPace
func simSetPace(seed uint64, step, stallEvery, lateEvery uint32, maxStall, maxLate, budget int64, timers, lateStart bool)

//go:linkname simOnBusy runtime.simOnBusy
func simOnBusy(limit uint64, notice func(node string) (stop bool))

//go:linkname simLabel runtime.simLabel
func simLabel() string

//go:linkname simRevealMemStats runtime.simRevealMemStats
func simRevealMemStats()

// Label returns the text that a patch has passed to runtime.simSetLabel on the running goroutine. A goroutine inherits
// it from its creator.
func Label() string { return simLabel() }

// RevealMemStats makes runtime.ReadMemStats and similar functions give nodes the statistics of the real process,
// which no seed repeats.
func RevealMemStats() { simRevealMemStats() }

// Host makes the runtime call host, which must not return, in place of the program's func main. Call it from
// an init function.
func Host(host func(main func())) { simSetHost(host) }

// Notice calls f, as OutOfBand does, when a node calls C code ("cgo"), or a function that does not work on a node,
// such as "runtime.GC" or "runtime.StartTrace". Other patches can report more through runtime.simNotify.
func Notice(f func(function string)) { simSetNotice(f) }

// OnBusy calls f, as OutOfBand does, on a goroutine of a node that has kept working while the nodes have passed the given number
// of scheduling points. A stall or the wait for a mutex is no pause in that work. If f returns true, the goroutine never runs
// again. Otherwise its count starts anew.
func OnBusy(points uint64, f func(node string) (stop bool)) { simOnBusy(points, f) }

// SetPace sets the pace of all nodes.
func SetPace(p Pace) {
	simSetPace(p.Seed, uint32(p.Step), uint32(p.StallEvery), uint32(p.LateEvery),
		int64(p.MaxStall), int64(p.MaxLate), int64(p.LateBudget), p.Timers, p.LateStart)
}
