package runs

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"syscall"
	"time"

	"tribune/sim"
	"tribune/sim/coverage"
	"tribune/sim/launch"
	"tribune/sim/look"
	"tribune/sim/nemesis"
	"tribune/sim/trace"
)

// System is a program under test with its clients, in the process of a run. A goroutine of the world calls Start,
// Calm, Recover and Result in that order; Nemesis and Questions may be called at any time.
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

	// Questions lists the queries for the state of the program on a running node, for the debugger.
	Questions(*sim.Node) []look.Query
}

// A Finisher is a System that can end the fault phase before Plan.Duration has passed.
type Finisher interface {
	// Finished is called after Start. It returns a channel whose closing ends the fault phase, or nil.
	Finished() <-chan struct{}
}

// Plan describes a run before its world exists.
type Plan struct {
	World    sim.Options         // the run sets Trace and Refused, and may set Stop and Sample
	Cast     nemesis.Topology    // the topology, whose trigger hits the run may record (Options.Passages)
	Faults   []nemesis.Fault     // the run reports those that were never injected
	Branches []nemesis.Branch    // the branches, whose faults are reported too
	Strikes  []nemesis.Injection // the injections, generated from Faults and Branches
	Duration time.Duration       // length of the fault phase
	// New creates the Nemesis and arms its triggers (Nemesis.Arm), and then adds the nodes.
	New func(*sim.World) System
}

// Child returns a function for the table of launch.ChildMain. It executes the run that plan describes for a Spec's
// Input. The function plan may retain the Output, to send progress and log lines during the run.
func Child(plan func(in []byte, out *Output) (Plan, error)) launch.Main {
	return func(encoded []byte, w io.Writer) {
		out := &Output{w}
		var in input
		err := json.Unmarshal(encoded, &in)
		if err == nil {
			var p Plan
			if p, err = plan(in.Input, out); err == nil {
				err = (&run{plan: p, options: in.Options, out: out}).main()
			}
		}
		if err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
	}
}

// run is a run in its own process.
type run struct {
	plan      Plan
	options   Options
	out       *Output
	recording *trace.Recording
	world     *sim.World
	system    System // nil until Plan.New has returned
	facts     Facts
	result    any
}

func (r *run) main() error {
	recorder := nemesis.NewRecorder(r.plan.Cast, r.options.Passages)
	var traceOut io.Writer
	if r.options.Trace {
		traceOut = r.out.writer(frameTrace)
	}
	r.recording = trace.NewRecording(traceOut, 0)
	options := r.plan.World
	options.Trace = r.recording
	options.Refused = r.onUnsupportedCall
	if stop := r.options.Look; stop != nil {
		options.Stop = &sim.Stop{Event: stop.Event, After: stop.After, Do: r.sendSnapshot}
	}
	var timeline *coverage.Timeline
	if r.options.Blocks {
		var err error
		if timeline, err = coverage.NewTimeline(); err != nil {
			return err
		}
		options.Sample = timeline.Sample
	}
	err := sim.Run(options, func(w *sim.World) {
		r.world = w
		if r.options.Passages > 0 {
			recorder.Attach(w)
		}
		r.system = r.plan.New(w)
		r.runPhases()
		r.facts.Passages = recorder.Hits()
		if r.options.Look != nil {
			w.Settle()
			r.sendSnapshot()
		}
		r.facts.Fingerprint = w.Fingerprint()
		r.facts.Virtual = w.Now()
		r.facts.Events = w.Events()
		r.facts.Carried = w.DeliveredBytes()
		r.facts.Turns = w.Turns()
		w.OutOfBand(func() { r.facts.Missed = r.system.Nemesis().Missed(r.plan.Faults, r.plan.Branches) })
		r.result = r.system.Result()
	})
	if err != nil {
		return err
	}
	if err := r.recording.Flush(); err != nil {
		return err
	}
	if timeline != nil {
		timeline.Sample(r.facts.Virtual)
		r.facts.Blocks = timeline.Moments()
	}
	var usage syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err == nil {
		r.facts.PeakMemory = uint64(usage.Maxrss) << 10
	}
	if err := r.out.json(frameFacts, r.facts); err != nil {
		return err
	}
	return r.out.json(frameResult, r.result)
}

// runPhases executes a fault phase, and a phase in which the system must recover.
func (r *run) runPhases() {
	n := r.system.Nemesis()
	r.system.Start()
	n.Schedule(r.plan.Strikes)
	r.awaitEndOfFaults()
	r.system.Calm()
	n.Heal()
	r.facts.Healed = r.world.Now()
	r.system.Recover(r.facts.Healed)
	r.facts.Faults = n.Log()
	r.facts.Violations = r.world.Violations()
}

func (r *run) awaitEndOfFaults() {
	var finished <-chan struct{}
	if f, ok := r.system.(Finisher); ok {
		finished = f.Finished()
	}
	if finished == nil {
		time.Sleep(r.plan.Duration) // a select would draw a random number, and so change recorded runs
		return
	}
	select {
	case <-finished:
	case <-time.After(r.plan.Duration):
	}
}

// sendSnapshot sends the current state and ends the process.
func (r *run) sendSnapshot() {
	events := r.recording.Count()
	fingerprint := r.world.Fingerprint()
	snapshot := look.Take(r.world, r.queries)
	snapshot.Events = events
	snapshot.Fingerprint = fingerprint
	if err := r.out.json(frameSnapshot, snapshot); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	os.Exit(0)
}

func (r *run) queries(n *sim.Node) []look.Query {
	if r.system == nil {
		return nil
	}
	return r.system.Questions(n)
}

// onUnsupportedCall handles a system call that is not simulated: it flushes the trace and sends the error. The process
// ends after it returns.
func (r *run) onUnsupportedCall(err error) {
	_ = r.recording.Flush() // the error below matters more
	_, _ = r.out.write(frameUnsupportedCall, []byte(err.Error()))
}
