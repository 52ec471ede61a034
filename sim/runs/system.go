package runs

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"syscall"
	"time"

	"tribune/sim"
	"tribune/sim/launch"
	"tribune/sim/nemesis"
	"tribune/sim/runs/coverage"
	"tribune/sim/runs/snapshots"
	"tribune/sim/trace"
)

// System is a program under test with its clients, in the process of a run. A goroutine of the world calls Start,
// Calm, Recover and Result in that order; Nemesis and Queries may be called at any time.
type System interface {
	// Nemesis returns the fault injector of the run.
	Nemesis() *nemesis.Nemesis
	// Start starts the nodes and their clients.
	Start()
	// Calm is a hook that is called at the end of the fault phase, just before the faults end.
	Calm()
	// Recover runs the recovery phase to its end; healed is the virtual time at which the faults ended.
	Recover(healed time.Duration)
	// Result returns the system's part of the result, which is sent as JSON. The run is over then.
	Result() any

	// Queries lists the queries for the state of the program on a running node, for the debugger.
	Queries(*sim.Node) []snapshots.Query
}

// A Finisher is a System that can end the fault phase before Plan.Duration has passed.
type Finisher interface {
	// Finished is called after Start. It returns a channel whose closing ends the fault phase, or nil.
	Finished() <-chan struct{}
}

// Plan describes a run before its world exists.
type Plan struct {
	World      sim.Options         // the run sets Trace, Refused, Stop and Sample
	Topology   nemesis.Topology    // the run may record the hits of its triggers (Options.Passages)
	Faults     []nemesis.Fault     // the run reports those that were never injected
	Branches   []nemesis.Branch    // the branches, whose faults are reported too
	Injections []nemesis.Injection // generated from Faults and Branches
	Duration   time.Duration       // length of the fault phase
	// New creates the Nemesis and arms its triggers (Nemesis.Arm), and then adds the nodes.
	New func(*sim.World) System
	// Adopt makes a running System, which another plan has created, follow this one. The plans differ only in Faults,
	// Branches, Injections, Duration and World.Branches, and not before the current time. Adopt must neither block nor
	// start goroutines. If it is nil, only a run with the same input can continue from Copies.
	Adopt func(System)
}

// Child returns a function for the table of launch.ChildMain. It executes the run that plan describes for a Spec's
// Input. The function plan may retain the Output, to send progress and log lines during the run.
func Child(plan func(in []byte, out *Output) (Plan, error)) launch.Main {
	return func(encoded []byte, w io.Writer) {
		r := &run{makePlan: plan}
		r.out = &Output{to: w, endEarly: r.endEarly}
		err := json.Unmarshal(encoded, &r.in)
		if err == nil {
			if r.plan, err = plan(r.in.Input, r.out); err == nil {
				err = r.main()
			}
		}
		if err != nil {
			exit(err)
		}
	}
}

// exit ends the process of a run with an error.
func exit(err error) {
	fmt.Fprintln(os.Stderr, err)
	os.Exit(1)
}

// run is a run in its own process.
type run struct {
	makePlan  func(in []byte, out *Output) (Plan, error)
	in        input
	plan      Plan
	out       *Output
	recording *trace.Recording
	recorder  *nemesis.Recorder
	timeline  *coverage.Timeline // nil without Options.Blocks
	world     *sim.World
	system    System // nil until Plan.New has returned
	facts     Facts
	result    any

	faultsBegan time.Duration
	endOfFaults *time.Timer
}

func (r *run) main() error {
	r.recorder = nemesis.NewRecorder(r.plan.Topology, r.in.Passages)
	var traceOut io.Writer
	if r.in.Trace {
		traceOut = r.out.writer(frameTrace)
	}
	r.recording = trace.NewRecording(traceOut, 0)
	options := r.plan.World
	options.Trace = r.recording
	options.Refused = r.onUnsupportedCall
	options.Stop = r.stop()
	options.Sample = r.onPulse
	if r.in.Blocks {
		var err error
		if r.timeline, err = coverage.NewTimeline(); err != nil {
			return err
		}
	}
	err := sim.Run(options, func(w *sim.World) {
		r.world = w
		if r.in.Passages > 0 {
			r.recorder.Attach(w)
		}
		r.system = r.plan.New(w)
		r.runPhases()
		if r.in.Look != nil {
			w.Settle()
			r.sendSnapshot()
		}
		r.collectFacts()
		r.result = r.system.Result()
	})
	if err != nil {
		return err
	}
	return r.sendResult()
}

// endEarly implements Output.End. It ends the process, unless an inspection is about to.
func (r *run) endEarly() {
	if r.world.IsInspected() {
		return
	}
	if r.in.Look != nil {
		r.world.Settle()
		r.sendSnapshot()
	}
	r.collectFacts()
	r.facts.Healed = cmp.Or(r.facts.Healed, r.facts.Virtual)
	for i := range r.facts.Faults {
		f := &r.facts.Faults[i]
		f.Until = cmp.Or(f.Until, r.facts.Virtual)
	}
	r.world.OutOfBand(func() { // the nodes still run, and must not add to what is being sent
		r.result = r.system.Result()
		if err := r.sendResult(); err != nil {
			exit(err)
		}
		os.Exit(0)
	})
}

// onPulse is the world's Options.Sample.
func (r *run) onPulse(now time.Duration) {
	if r.timeline != nil {
		r.timeline.Sample(now)
	}
	r.pauseIfDue(now)
}

func (r *run) collectFacts() {
	w, n := r.world, r.system.Nemesis()
	r.facts.Faults = n.Log()
	r.facts.Violations = w.Violations()
	r.facts.Deadlocks = w.Deadlocks()
	r.facts.Passages = r.recorder.Hits()
	r.facts.Fingerprint = w.Fingerprint()
	r.facts.Virtual = w.Now()
	r.facts.Events = w.Events()
	r.facts.Carried = w.DeliveredBytes()
	r.facts.Turns = w.Turns()
	w.OutOfBand(func() { r.facts.Missed = n.Missed(r.plan.Faults, r.plan.Branches) })
}

func (r *run) sendResult() error {
	if err := r.recording.Flush(); err != nil {
		return err
	}
	if r.timeline != nil {
		r.timeline.Sample(r.facts.Virtual)
		r.facts.Blocks = r.timeline.Moments()
	}
	r.facts.PeakMemory = peakMemory()
	if err := r.out.json(frameFacts, r.facts); err != nil {
		return err
	}
	return r.out.json(frameResult, r.result)
}

// peakMemory returns the peak RSS of this process in bytes.
func peakMemory() uint64 {
	var usage syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &usage) // fails only for invalid arguments
	return uint64(usage.Maxrss) << 10
}

// runPhases executes a fault phase, and a phase in which the system must recover.
func (r *run) runPhases() {
	n := r.system.Nemesis()
	r.system.Start()
	n.Schedule(r.plan.Injections)
	r.awaitEndOfFaults()
	r.system.Calm()
	n.Heal()
	r.facts.Healed = r.world.Now()
	r.system.Recover(r.facts.Healed)
}

func (r *run) awaitEndOfFaults() {
	var finished <-chan struct{}
	if f, ok := r.system.(Finisher); ok {
		finished = f.Finished()
	}
	r.faultsBegan, r.endOfFaults = r.world.Now(), time.NewTimer(r.plan.Duration)
	if finished == nil {
		<-r.endOfFaults.C // a select would draw a random number, and so change recorded runs
		return
	}
	select {
	case <-finished:
	case <-r.endOfFaults.C:
	}
}

// sendSnapshot sends the current state and ends the process.
func (r *run) sendSnapshot() {
	events := r.recording.Count()
	fingerprint := r.world.Fingerprint()
	snapshot := snapshots.Take(r.world, r.queries)
	snapshot.Events = events
	snapshot.Fingerprint = fingerprint
	if err := r.out.json(frameSnapshot, snapshot); err != nil {
		exit(err)
	}
	os.Exit(0)
}

func (r *run) queries(n *sim.Node) []snapshots.Query {
	if r.system == nil {
		return nil
	}
	return r.system.Queries(n)
}

// onUnsupportedCall handles a system call that is not simulated: it flushes the trace and sends the error. The process
// ends after it returns.
func (r *run) onUnsupportedCall(err error) {
	_ = r.recording.Flush() // the error below matters more
	_, _ = r.out.write(frameUnsupportedCall, []byte(err.Error()))
}
