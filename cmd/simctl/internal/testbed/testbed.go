// Package testbed runs a test binary on a simulated machine. It is the part of simctl test that is linked into that
// binary; package gotest builds and starts it.
//
// The process writes the output of the tests to its standard error, and ends it with a line that has the [Result].
// If it runs on after the tests, the runtime's report of a crash and more complete Results may follow.
// The output of its launch.Main is the trace.
package testbed

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"net/netip"
	"os"
	"strconv"
	"strings"
	"syscall"
	"time"

	"tribune/netmodel"
	"tribune/sim"
	"tribune/sim/detrt"
	"tribune/sim/detrt/deadlock"
	"tribune/sim/launch"
	"tribune/sim/runs/snapshots"
	"tribune/sim/simdisk"
	"tribune/sim/trace"
)

const (
	// Child is the name of the launch.Main that takes a Spec.
	Child = "test"
	// Node is the name of the machine.
	Node = "sim"

	// ResultLine begins the line with the Result, in JSON. Package testing marks its own lines with the same
	// control character.
	ResultLine = "\x16=== RESULT "
	// FailureLine follows the message of the first failure. After a space it has the name of the test or subtest.
	FailureLine = "\x16=== FAILURE"
	// LackLine is the format of a line with the fields of a Lack.
	LackLine = "\x16=== LACK %d %q %q"
	// CoverageLine begins a line with the coverage profile, as a quoted string.
	CoverageLine = "\x16=== COVERAGE "
)

// Spec describes a run.
type Spec struct {
	Seed    uint64
	Date    time.Time // the seed chooses a start within an hour of it, or with Stress within a day
	Stress  bool
	CPUs    int           // runtime.NumCPU, and the default of GOMAXPROCS
	Timeout time.Duration // of virtual time, for each top-level test
	// Overtime lets a test go on after Timeout while that costs little, so that it can sleep for a day.
	Overtime bool
	// Partial says that go test would run further tests in this process. So a test may log after the last one here.
	Partial bool
	Stacks  bool // fill in this field of the Result

	Program   string // os.Args[0]
	Args, Env []string
	Dir       string   // the working directory
	Mirrors   []string // real directories that the machine can read
	Empty     []string // other directories that it has

	Omitted map[string]string // subtests to skip, with the reasons
	// Reveal gives the process the runtime's real statistics, and copies of the real /proc, /sys and RevealDirs.
	// Such a run does not repeat.
	Reveal     bool
	RevealDirs []string

	// RunOn lets the process continue after its tests have passed, for Result.Findings. Only with ListIdle do these
	// include goroutines that may just lack work. With Strict the parent counts the others as a failure.
	RunOn, ListIdle, Strict bool

	Steer Steering
	Trace bool
	Look  *snapshots.Stop // ends the run early, with a snapshot
}

// Start returns the time on the machine's clock at the beginning of the run.
func (s Spec) Start() time.Time { return s.Date.Add(timeOfDay(s)) }

// Result describes the end of a run.
type Result struct {
	Virtual     time.Duration
	FailedAt    time.Duration // when the test first failed, or else the same as Virtual
	Fingerprint string
	Err         string // the error of the test binary, such as "exit status 1"; empty if it succeeded
	Waiting     string // a dump of all goroutines, if the test hangs
	Stacks      string // those of the process alone, as Go prints them
	Forever     bool   // the hang was proven before Spec.Timeout
	Busy        bool   // it took long to simulate, because other goroutines kept running
	LateLog     bool   // a test has logged when only Spec.Partial allowed it
	// Refused is what the test tried to do, if the run ended since that cannot be simulated.
	Refused   string
	RefusedIn string              // the test or subtest whose goroutine tried it, if known
	Snapshot  *snapshots.Snapshot // with Spec.Look

	Findings  []deadlock.Finding // if the test hangs, or with Spec.RunOn
	Decisions []detrt.Decision   // see Steering
	Steps     []detrt.Step
}

// Hooks are the settings and callbacks for the patches of packages runtime and testing.
type Hooks struct {
	CPUs       int
	Omitted    map[string]string
	MayLogLate func() bool          // reports whether a test may log although all tests have ended
	Covered    func(profile []byte) // receives the coverage profile
}

// Host runs main, which it gets from detrt.Host, as a Spec from the parent process says. It calls install first.
func Host(main func(), install func(Hooks)) {
	launch.ChildMain(map[string]launch.Main{Child: func(in []byte, out io.Writer) {
		var r run
		err := json.Unmarshal(in, &r.spec)
		if err == nil {
			install(Hooks{CPUs: r.spec.CPUs, Omitted: r.spec.Omitted, MayLogLate: r.mayLogLate, Covered: writeCoverage})
			err = r.simulate(main, out)
		}
		fmt.Fprintln(os.Stderr, err)
		os.Exit(2)
	}})
	fmt.Fprintln(os.Stderr, "only simctl test can start this binary")
	os.Exit(2)
}

// run is the state of a run.
type run struct {
	spec      Spec
	world     *sim.World
	recording *trace.Recording
	result    Result
	began     time.Duration // when the latest top-level test began
	exited    bool          // the tests have passed, and the process runs on
	nextProof uint64        // the detrt.Work at which hangsForever looks again
	lastLack  Lack          // since the latest test or subtest began
	gotZeros  bool          // in place of statistics
}

// simulate runs main, and exits. It returns only if it cannot start.
func (r *run) simulate(main func(), traceOut io.Writer) error {
	s := r.spec
	if !s.Trace {
		traceOut = nil
	}
	r.recording = trace.NewRecording(traceOut, 0)
	o := sim.Options{
		Seed: s.Seed, Schedule: schedule(s), Pace: withLateness(pace(s), s), Model: netmodel.LAN(), Trace: r.recording,
		Start: s.Start(), Mains: true, Pulse: MaxTimeout, Refused: r.refuseCall,
		Log: func(_ time.Duration, _, line string) {
			if !r.exited {
				writeLine(line)
			}
		},
	}
	if s.Look != nil {
		o.Stop = &sim.Stop{Event: s.Look.Event, After: s.Look.After, Do: r.finishWithSnapshot}
	}
	if s.Reveal {
		detrt.RevealMemStats()
	}
	s.Steer.apply()
	detrt.NoVariables() // this goroutine will only fire timers; swapping the variables for it took a third of a run
	return sim.Run(o, func(w *sim.World) {
		r.world = w
		machine := r.addMachine()
		r.watchForOutsideHosts(machine)
		if s.Reveal {
			r.revealFiles(machine)
		}
		detrt.Notice(r.notice)
		w.ObserveLacks(func(feature string) { r.lack(Feature, feature) })
		w.Net().SetLoopback(loopback())
		if s.Stress {
			w.Go(func() { // even without pauses, since it changes the lineage of later goroutines
				if !s.Steer.NoPauses {
					pauseForever(w, machine)
				}
			})
		}
		w.Go(r.watch)
		machine.Exec(sim.Main{Func: main, Name: s.Program, Args: s.Args, Inherited: s.Env, Dir: s.Dir, Exiting: r.exiting})
		machine.Wait()
		if err := machine.Err(); err != nil && !r.exited {
			r.result.Err, _, _ = strings.Cut(err.Error(), ", after: ")
		}
		r.end()
	})
}

// end ends a run that is over, but lets it reach the moment of Spec.Look first.
func (r *run) end() {
	if stop := r.spec.Look; stop != nil {
		time.Sleep(stop.After + time.Second)
	}
	r.finish()
}

// addMachine adds the machine, with the files of an installed system.
func (r *run) addMachine() *sim.Node {
	machine := r.world.AddNode(sim.NodeConfig{
		Name: Node, Addrs: []netip.Addr{netip.MustParseAddr("10.255.255.254")}, Disk: disk(r.spec),
		Strict: true, CallTime: callTime(), Missing: r.lackFile, NameHash: nameHash(r.spec), CPUs: r.spec.CPUs,
	})
	view := simdisk.ViewOf(machine.Disk())
	for _, dir := range r.spec.Empty {
		view.Provide(dir)
	}
	for _, dir := range r.spec.Mirrors {
		view.Mirror(dir)
	}
	view.SetMode("/", 0o555)
	return machine
}

// revealFiles adds the files of Spec.Reveal. Those that are on the disk already, such as /etc/resolv.conf, stay.
func (r *run) revealFiles(machine *sim.Node) {
	view := simdisk.ViewOf(machine.Disk())
	view.MirrorAt("/proc/2", "/proc/self") // the kernel's ID for the process
	view.Mirror("/proc")
	view.Mirror("/sys")
	for _, dir := range r.spec.RevealDirs {
		view.Mirror(dir)
	}
}

func (r *run) finishWithSnapshot() {
	events, fingerprint := r.recording.Count(), r.world.Fingerprint()
	snapshot := snapshots.Take(r.world, func(*sim.Node) []snapshots.Query { return nil })
	snapshot.Events, snapshot.Fingerprint = events, fingerprint
	r.result.Snapshot = &snapshot
	r.finish()
}

// finish writes the result, and ends the process. Any goroutine may call it.
func (r *run) finish() {
	r.writeResult()
	detrt.OutOfBand(func() { syscall.Exit(0) })
}

func (r *run) writeResult() {
	detrt.OutOfBand(func() {
		if !r.exited || r.spec.Trace {
			r.result.Virtual, r.result.Fingerprint = r.world.Now(), r.world.Fingerprint()
		}
		r.result.Decisions, r.result.Steps = r.spec.Steer.recorded()
		if r.result.Waiting != "" && !r.result.Forever {
			r.result.Virtual = r.spec.Timeout // the end of the overtime depends on the real machine
		}
		r.result.FailedAt = cmp.Or(r.result.FailedAt, r.result.Virtual)
		_ = r.recording.Flush()           // fails only if the parent has ended
		text, _ := json.Marshal(r.result) // it has only strings and numbers
		writeLine(ResultLine + string(text))
	})
}

func writeCoverage(profile []byte) {
	detrt.OutOfBand(func() { writeLine(CoverageLine + strconv.Quote(string(profile))) })
}

// writeLine writes to the real standard error. The variables of package os belong to the simulated process.
func writeLine(line string) {
	for b := []byte(line + "\n"); len(b) > 0; {
		n, err := syscall.Write(2, b)
		if err != nil && err != syscall.EINTR {
			return // the parent has ended
		}
		b = b[max(n, 0):]
	}
}
