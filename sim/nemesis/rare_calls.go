package nemesis

import (
	"fmt"
	"math/rand/v2"
	"time"

	"tribune/sim"
	"tribune/sim/detrt/callstack"
	"tribune/sim/simdisk"
)

const (
	// calmAfterFailure is the time after a failed call in which all calls succeed. A program that ignores the error must get
	// far enough to do harm.
	calmAfterFailure = 100 * time.Millisecond
	// watchTime is the time for which half of the injections at first only count visits. That spares the frequent calls,
	// whose errors may keep a program from reaching the rare ones.
	watchTime = time.Second
)

// rareCalls picks the calls that a disk-error of DiskAny fails on one node. With one probability for all calls, the appends
// to a log would get nearly all errors. So, as for FileCall, the chance falls with each visit of a place in the code. The
// counts outlast a restart, so the calls of a recovery are rare too.
type rareCalls struct {
	rng       *rand.Rand
	chance    float64 // at the first visit of a place
	visits    map[callstack.Stack]int
	calmUntil time.Duration
}

func newRareCalls(rng *rand.Rand, chance float64, now time.Duration) *rareCalls {
	c := &rareCalls{rng: rng, chance: chance, visits: map[callstack.Stack]int{}}
	if rng.IntN(2) == 1 {
		c.calmUntil = now + watchTime
	}
	return c
}

// visit reports whether a call fails. Each place fails at most once.
func (c *rareCalls) visit(at callstack.Stack, now time.Duration) bool {
	c.visits[at]++
	visits := c.visits[at]
	if visits > maxVisits || now < c.calmUntil || c.rng.Float64() >= c.chance/float64(visits) {
		return false
	}
	c.visits[at] = maxVisits
	c.calmUntil = now + calmAfterFailure
	return true
}

// failRareCalls begins a disk-error of DiskAny on one node.
func failRareCalls(n *Nemesis, s Injection, node *sim.Node) (end func()) {
	calls := newRareCalls(n.world.Stream("places "+s.name()+" "+node.Name()), s.Rate, n.world.Now())
	matched := n.fileMatched(s)
	entry := len(n.log) - 1 // Inject has just added it
	var picked callstack.Stack
	choose := func(_, _ string) bool {
		matched.Store(true)
		picked = callstack.Capture()
		return calls.visit(picked, n.world.Now())
	}
	report := func(op, name string) (note string) {
		if functions := picked.String(); functions != "" {
			note = ", in " + functions
		}
		call := fmt.Sprintf("%s %s failed on %s at %.3f s%s", op, name, node.Name(), n.world.Now().Seconds(), note)
		n.log[entry].Failed = append(n.log[entry].Failed, call)
		return note
	}
	return node.Disk().Fail(simdisk.FailRule{Name: s.name(), Glob: s.File, Choose: choose, OnFailure: report})
}
