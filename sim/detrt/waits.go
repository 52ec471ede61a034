package detrt

import (
	_ "embed"
	"fmt"
	"path"
	"time"

	"tribune/sim/detrt/overlay"
)

//go:embed runtime_waits.go.txt
var runtimeWaits string

// A Site is a call in a program's own code: outside the standard library and the simulator. It is zero if unknown.
type Site struct {
	File   string
	Line   int
	Callee string // such as "sync.(*Mutex).Lock" or "runtime.chansend1"
}

// String returns the base name of the file, and the line.
func (s Site) String() string {
	if s.File == "" {
		return "the standard library"
	}
	return fmt.Sprintf("%s:%d", path.Base(s.File), s.Line)
}

// A Goroutine identifies a goroutine.
type Goroutine struct {
	ID     uint64 // as in dumps
	Origin Site   // the go statement, or other call, that has started it
}

// String returns the goroutine's ID, and its origin if that is known.
func (g Goroutine) String() string {
	if g.Origin.File == "" {
		return fmt.Sprint("goroutine ", g.ID)
	}
	return fmt.Sprintf("goroutine %d (%v)", g.ID, g.Origin)
}

// A Waiter is a goroutine that is not running.
type Waiter struct {
	Goroutine
	Label   string // see Label
	Reason  string // as in dumps, such as "chan send"; empty if it is runnable, or in a system call
	Site    Site
	Library bool          // it waits within a library function, other than one of package sync
	Sends   bool          // it waits in a select with a case that sends
	Idle    time.Duration // since its last turn
	Holders []Holder      // those who keep it from getting a lock, as far as they are known
}

// A Holder is a goroutine that has taken a lock, and has not released it. It may have ended.
type Holder struct {
	Goroutine
	Site Site
}

const whyHolders = "the description of a deadlock names the holders of locks"

// holders has the patches that record the holders of locks. An RWMutex has the address of its Mutex for writers.
var holders = []overlay.Patch{{
	Name: "runtime-waits",
	Why:  "the functions that describe waiting goroutines",
	File: "runtime/tribune_waits.go",
	New:  runtimeWaits,
}, {
	Name: "holder-lock",
	Why:  whyHolders,
	File: "sync/mutex.go",
	Old:  "	m.mu.Lock()\n",
	New:  "	m.mu.Lock()\n	simLocked(simAddress(m), false)\n",
}, {
	Name: "holder-trylock",
	Why:  whyHolders,
	File: "sync/mutex.go",
	Old:  "	return m.mu.TryLock()\n",
	New:  "	if !m.mu.TryLock() {\n		return false\n	}\n	simLocked(simAddress(m), false)\n	return true\n",
}, {
	Name: "holder-unlock",
	Why:  whyHolders,
	File: "sync/mutex.go",
	Old:  "	m.mu.Unlock()\n",
	New:  "	simUnlocked(simAddress(m), false)\n	m.mu.Unlock()\n",
}, {
	Name: "holder-rlock",
	Why:  whyHolders,
	File: "sync/rwmutex.go",
	Old:  "(&rw.readerSem, false, 0)\n	}\n	if race.Enabled {\n",
	New:  "(&rw.readerSem, false, 0)\n	}\n	simLocked(simAddress(rw), true)\n	if race.Enabled {\n",
}, {
	Name: "holder-tryrlock",
	Why:  whyHolders,
	File: "sync/rwmutex.go",
	Old:  "CompareAndSwap(c, c+1) {\n",
	New:  "CompareAndSwap(c, c+1) {\n			simLocked(simAddress(rw), true)\n",
}, {
	Name: "holder-runlock",
	Why:  whyHolders,
	File: "sync/rwmutex.go",
	Old:  "	if r := rw.readerCount.Add(-1); r < 0 {\n",
	New:  "	simUnlocked(simAddress(rw), true)\n	if r := rw.readerCount.Add(-1); r < 0 {\n",
}}
