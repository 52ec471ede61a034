package detrt

import (
	_ "embed"
	"fmt"
	"path"
	"strings"

	"tribune/sim/detrt/overlay"
)

//go:embed runtime_points.go.txt
var runtimePoints string

//go:embed runtime_sites.go.txt
var runtimeSites string

// optionalPoints returns the patches for the scheduling points that a Schedule may add, apart from atomicPoints.
func optionalPoints() []overlay.Patch {
	const whyWake = "a goroutine that wakes another one, or is woken, would always continue at once"
	after := func(name, file, old, call string) overlay.Patch {
		return overlay.Patch{Name: "point-after-" + name, Why: whyWake, File: file, Old: old, New: old + "\t" + call + "\n"}
	}
	all := []overlay.Patch{{
		Name: "runtime-points",
		Why:  "the functions of the optional scheduling points",
		File: "runtime/tribune_points.go",
		New:  runtimePoints,
	}, {
		Name: "runtime-sites",
		Why:  "the functions that tell a program's own calls from those of the standard library",
		File: "runtime/tribune_sites.go",
		New:  runtimeSites + fmt.Sprintf("\nconst simStandardRoots = %q\n", strings.Trim(StandardRoots, ",")),
	}, {
		Name: "site-of-go",
		Why:  "the go statement of a goroutine may be in a library, such as sync.WaitGroup.Go",
		File: "runtime/proc.go",
		Old:  "func newproc(fn *funcval) {\n",
		New:  "func newproc(fn *funcval) {\n	simStarting()\n",
	}, {
		Name: "point-after-select",
		Why:  whyWake,
		File: "runtime/select.go",
		Old:  "	return casi, recvOK\n",
		New:  "	simAfter(simAtWake)\n	return casi, recvOK\n",
	}, {
		Name: "point-after-try-send",
		Why:  whyWake,
		File: "runtime/chan.go",
		Old:  "	return chansend(c, elem, false, sys.GetCallerPC())\n",
		New:  "	selected = chansend(c, elem, false, sys.GetCallerPC())\n	simAfter(simAtWake)\n	return selected\n",
	}, {
		Name:  "point-map",
		Why:   "no schedule would run another goroutine between two operations of a sync.Map",
		File:  "sync/map.go",
		Old:   "m.m.",
		New:   "simAt(m).m.",
		Times: 10,
	}, {
		Name:  "point-cond",
		Why:   "no schedule would run another goroutine before an operation of a sync.Cond, so no signal would get lost",
		File:  "sync/cond.go",
		Old:   "	c.checker.check()\n",
		New:   "	simAt(c).checker.check()\n",
		Times: 3,
	},
		after("go", "runtime/proc.go", "		if mainStarted {\n			wakep()\n		}\n	})\n", "simStarted(pc)"),
		after("send", "runtime/chan.go", "	chansend(c, elem, true, sys.GetCallerPC())\n", "simAfter(simAtWake)"),
		after("receive", "runtime/chan.go", "	chanrecv(c, elem, true)\n", "simAfter(simAtWake)"),
		after("receive-ok", "runtime/chan.go", "received = chanrecv(c, elem, true)\n", "simAfter(simAtWake)"),
		after("close", "runtime/chan.go", "		goready(gp, 3)\n	}\n", "simAfter(simAtWake)"),
		after("unlock", "sync/mutex.go", "	m.mu.Unlock()\n", "simAfterSync()"),
		after("runlock", "sync/rwmutex.go", "		rw.rUnlockSlow(r)\n	}\n", "simAfterSync()"),
		after("signal", "sync/cond.go", "	runtime_notifyListNotifyOne(&c.notify)\n", "simAfterSync()"),
		after("broadcast", "sync/cond.go", "	runtime_notifyListNotifyAll(&c.notify)\n", "simAfterSync()"),
		after("done", "sync/waitgroup.go", "	wg.Add(-1)\n", "simAfterSync()"),
	}
	// RWMutex.Lock, TryLock and Unlock have the points of their Mutex.
	for _, m := range []struct{ receiver, typ, method string }{
		{"m", "Mutex", "TryLock() bool"}, {"m", "Mutex", "Unlock()"},
		{"rw", "RWMutex", "TryRLock() bool"}, {"rw", "RWMutex", "RUnlock()"},
		{"wg", "WaitGroup", "Add(delta int)"}, {"wg", "WaitGroup", "Wait()"},
		{"o", "Once", "Do(f func())"}, {"p", "Pool", "Get() any"}, {"p", "Pool", "Put(x any)"},
	} {
		name, _, _ := strings.Cut(m.method, "(")
		header := fmt.Sprintf("func (%s *%s) %s {\n", m.receiver, m.typ, m.method)
		point := "simBeforeSync"
		if strings.HasSuffix(name, "Unlock") {
			point = "simBeforeUnlock"
		}
		all = append(all, overlay.Patch{
			Name: strings.ToLower("point-" + m.typ + "-" + name),
			Why:  "no schedule would run another goroutine before this operation",
			File: path.Join("sync", strings.ToLower(m.typ)+".go"),
			Old:  header,
			New:  fmt.Sprintf("%s\t%s(simAddress(%s))\n", header, point, m.receiver),
		})
	}
	return all
}
