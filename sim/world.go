package sim

import (
	"cmp"
	"context"
	"fmt"
	"hash/fnv"
	"log/slog"
	"math"
	"math/rand/v2"
	"net/netip"
	"os"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"testing/synctest"
	"time"

	"tribune/netmodel"
	"tribune/sim/detrt"
	"tribune/sim/event"
	"tribune/sim/kernel"
	"tribune/sim/simdisk"
	"tribune/sim/simnet"
	"tribune/sim/trace"
)

// Options configure a world.
type Options struct {
	Seed  uint64
	Model netmodel.Model
	// Start is the true time at which the world begins, see CheckStart. The zero value is the start of the year 2000,
	// as in package testing/synctest.
	Start time.Time
	// Schedule decides the order in which the goroutines of a node run.
	Schedule Schedule
	// Pace, if its Step is set, makes computation take virtual time.
	Pace detrt.Pace
	// Branches are the moments at which the random streams are reseeded.
	Branches []Branch
	// Trace records all events. If it is nil, the world only computes their fingerprint.
	Trace *trace.Recording
	// Stop, if not nil, is a moment at which the run stops for an inspection.
	Stop *Stop
	// LogLevel is the lowest level of the nodes' log lines that go into the trace.
	LogLevel slog.Level
	// Log, if not nil, also receives each of these lines. It must not block; its system calls go to the real machine.
	Log func(at time.Duration, node, line string)
	// Refused receives the error when a node's program makes a system call that is not simulated,
	// see package kernel. The run cannot continue: the OS process exits when Refused returns. If
	// Refused is nil, the error goes to standard error.
	Refused func(error)
	// Plain gives each Program host.Real() as its host. The program then reaches the node's network
	// and disk through packages net and os, as on a real machine. Host.Exec is still simulated.
	Plain bool
	// Mains must be set if nodes run a Main. It gives each process its own package-level variables, except those
	// of most standard packages and of the packages that the world itself uses.
	Mains bool
	// Visits allows goroutines to enter other nodes (Node.Enter). Any goroutine can then use the open files
	// and sockets of all processes, which a test needs if it holds objects of several machines. Mains must not be
	// set.
	Visits bool
	// Pulse is the interval at which an idle world checks for panicked processes; 0 means 100 ms. A
	// longer interval lets hours without events pass faster.
	Pulse time.Duration
	// Sample, if not nil, is called at the start of the run and after each Pulse. It does not change the run, and
	// must not block.
	Sample func(now time.Duration)
}

// Stop is a moment at which a run stops for an inspection. Until then the run is the same as
// without a Stop.
type Stop struct {
	// Event is the number of a trace event, counted from 0. After is the time from that event to the
	// moment of the stop. All events of that moment still happen.
	Event uint64
	After time.Duration
	// Do is called on a goroutine of the world, after all other goroutines have blocked. It
	// changes the rest of the run, so it should end the OS process.
	Do func()
}

// scheduleStop schedules the call of Stop.Do just after the requested time, when all events of that time
// have happened. It does not wait: the goroutine that records the event may hold locks.
func (w *World) scheduleStop() {
	s := w.options.Stop
	detrt.OutOfBand(func() {
		time.AfterFunc(s.After+time.Nanosecond, func() {
			if w.IsInspected() { // the run has ended early, and that inspection ends the process
				return
			}
			w.Settle()
			s.Do()
		})
	})
}

// Settle waits about a nanosecond, until all other goroutines are blocked on a timer, a packet or a disk, or
// forever. It is for a goroutine of the world that inspects the world and then ends the OS process. After Settle,
// garbage is no longer collected, and goroutines no longer stall (see Options.Pace). One in a busy loop stops for good.
func (w *World) Settle() {
	w.inspecting.Store(true)
	steady := w.options.Pace
	steady.StallEvery, steady.LateEvery = 0, 0
	detrt.SetPace(steady)
	const timeSlice = 100_000 // scheduling points, after which virtual time moves on
	detrt.OnBusy(timeSlice, func(string) (stop bool) { return true })
	time.Sleep(time.Nanosecond) // let a garbage collection in progress finish
	synctest.Wait()
}

// IsInspected reports whether Settle has been called.
func (w *World) IsInspected() bool { return w.inspecting.Load() }

// gcInterval is the number of events of the event queue between two garbage collections. They run finalizers and
// empty pools, so real time and heap size, which differ between runs, cannot be the trigger (but see detrt.Collect).
// With a larger interval the heap grows, and the page faults cost more time than the skipped collections would.
const gcInterval = 10_000

// In a world of more than largeWorld nodes, a collection takes longer, but each event produces no more
// garbage. So the number of events between two collections grows with the number of nodes. Members of
// a large gossip pool also exchange long member lists, so bytes on the network trigger a collection as well.
const (
	largeWorld    = 100
	eventsPerNode = 300
	bytesPerNode  = 128 << 10 // delivered by the network
)

// startWeight is the number of events that a process start adds toward the next garbage collection. A starting agent
// allocates about 2 MB, as much as a loaded cluster does in that many events.
const startWeight = 200

// WaitIdle waits until the world is idle, which takes about a nanosecond: all other goroutines are then blocked
// on a timer, a packet or a disk, or forever.
func (w *World) WaitIdle() {
	time.Sleep(time.Nanosecond)
	idle := make(chan struct{})
	w.loop.After(0, func() { // on the goroutine that collects garbage: calls of synctest.Wait must not overlap
		synctest.Wait()
		close(idle)
	})
	<-idle
}

// Live collects garbage and returns the live heap in bytes, for all nodes and the world together.
// It counts only the size classes that runtime.MemStats lists (up to 18 KiB), and so omits large
// buffers. No virtual time passes. Call it on a goroutine of the world, before any
// Settle.
func (w *World) Live() (bytes uint64) {
	done := make(chan struct{})
	w.loop.After(0, func() { w.sinceGC.Store(math.MaxUint64 >> 1) })
	w.loop.After(0, func() { close(done) }) // the collection runs between these two events
	<-done
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	for _, c := range m.BySize {
		bytes += uint64(c.Size) * (c.Mallocs - c.Frees)
	}
	return bytes
}

// tickInterval is the default of Options.Pulse, the time between ticks. Ticks let the world check its nodes when no
// other event happens.
const tickInterval = 100 * time.Millisecond

// Schedule is a policy for scheduling goroutines; package detrt describes the kinds.
type Schedule = detrt.Schedule

// ParseSchedule parses a Schedule in the format of its String method, such as pct:3.
func ParseSchedule(text string) (Schedule, error) { return detrt.ParseSchedule(text) }

// ScheduleOf returns a schedule for a seed, so that consecutive seeds try all kinds. Seeds 1, 5, 9 and so on let a
// goroutine run until it waits, as the Go runtime usually does. The others also interrupt it at locks, channels and
// system calls, often enough for a short test.
//
// No kind is the best for every bug. Half of the seeds get walk, which finds most bugs in which goroutines advance at a
// similar pace, and more often than pct does. But it finds none in which one must fall many steps behind another,
// so a quarter get pct. That does best with a window near the number of steps in the racy code, which is unknown, so
// the window varies. TestSchedulesFindRaces in sim/detrt/canary prints how often each kind finds nine such bugs.
func ScheduleOf(seed uint64) Schedule {
	switch seed % 4 {
	case 1:
		return Schedule{Kind: "shuffle"}
	case 3:
		return Schedule{Kind: "pct", Window: 16 << (seed / 4 % 4 * 2)}
	}
	return Schedule{Kind: "walk"}
}

// Turns summarizes the turns that goroutines took in a run.
type Turns = detrt.Turns

// Features is a set of hashed scheduling sequences, see [detrt.Features].
type Features = detrt.Features

// World is a simulated world.
type World struct {
	options  Options
	loop     *event.Loop
	net      *simnet.Network
	seed     atomic.Uint64 // seed of all random streams; a branch changes it
	branches *event.Agenda

	mu             detrt.Mutex
	trace          *trace.Recording
	nodes          map[string]*Node
	nodesByNumber  []*Node // in the order in which they were added
	violations     []Violation
	violated       map[string]bool
	excused        []string // invariants; see Excuse
	recoveries     []Recovery
	deadlocks      []string      // of processes that have ended
	sinceGC        atomic.Uint64 // events since the last garbage collection, see also startWeight and Live
	deliveredBytes atomic.Uint64 // bytes that the network has delivered
	bytesAtLastGC  uint64        // deliveredBytes at the last garbage collection
	nodeCount      atomic.Uint64 // number of nodes
	panics         int           // detrt.Panics() at the last call of Reap
	inspecting     atomic.Bool   // an inspection has begun: no more garbage collections
	attached       any           // see Attach
	observers      []observer
	diskObservers  []func(*Node, simdisk.Operation) <-chan struct{}

	connectObservers []func(*Node, netip.AddrPort)
	stopObservers    []func(*Node, time.Duration)
	sendObservers    []func(*Node, netip.AddrPort, []byte)
	lackObservers    []func(feature string)
}

// observer receives events.
type observer struct {
	minLevel slog.Level // lowest level of the log lines that it receives even if the trace omits them
	notify   func(trace.Event)
}

// Violation records that an invariant did not hold.
type Violation struct {
	At        time.Duration
	Invariant string
	Text      string
}

// Run creates a world and runs f on a goroutine of the world. When f returns, the world ends with
// all its processes. Run needs the deterministic runtime, and works only once in an OS process. In the
// world, only package sim may call synctest.Wait.
func Run(o Options, f func(*World)) error {
	if err := CheckStart(o.Start); err != nil {
		return err
	}
	if o.Trace == nil {
		o.Trace = trace.NewRecording(nil, 0)
	}
	if o.Mains {
		if err := isolateVariables(); err != nil {
			return err
		}
	}
	return detrt.Run(detrt.Options{Seed: o.Seed, Schedule: o.Schedule, Start: o.Start}, func() {
		w := &World{
			options: o, loop: event.New(detrt.Nanos), trace: o.Trace,
			nodes: map[string]*Node{}, violated: map[string]bool{},
		}
		w.seed.Store(o.Seed)
		detrt.SetPace(o.Pace)
		detrt.Notice(w.notice)
		w.net = simnet.New(w.loop, w, o.Seed, o.Model)
		ctx, cancel := context.WithCancel(context.Background())
		w.tick()
		w.branches = w.NewAgenda()
		w.scheduleBranches(0)
		ended := make(chan struct{})
		go func() {
			detrt.NoVariables()
			w.loop.Run(ctx, w.afterEvent)
			close(ended)
		}()
		f(w)
		for _, n := range w.Nodes() {
			n.Kill()
		}
		cancel()
		<-ended
	})
}

// exitOnUnsupportedSyscall reports a system call that is not simulated, and exits the OS process.
func (w *World) exitOnUnsupportedSyscall(r *kernel.Refusal) {
	if w.options.Refused != nil {
		w.options.Refused(r)
	} else {
		fmt.Fprintln(os.Stderr, r)
	}
	os.Exit(1)
}

// tick reschedules itself after each Options.Pulse. It also flushes the trace, so that the trace is complete up to
// the last tick if the OS process dies.
func (w *World) tick() {
	w.mu.Lock()
	_ = w.trace.Flush() // the flush at the end returns the error again
	w.mu.Unlock()
	if sample := w.options.Sample; sample != nil {
		w.OutOfBand(func() { sample(w.Now()) })
	}
	w.loop.After(cmp.Or(w.options.Pulse, tickInterval), w.tick)
}

// afterEvent runs after every event in the event queue. It ends panicked processes, and regularly collects garbage.
func (w *World) afterEvent() {
	w.Reap()
	if w.sinceGC.Add(1); w.gcDue() && !w.inspecting.Load() {
		w.sinceGC.Store(0)
		w.bytesAtLastGC = w.deliveredBytes.Load()
		if w.options.Pace.Step == 0 { // otherwise a node may be busy until a later event
			synctest.Wait()
		}
		detrt.Collect()
		w.closeLeaked()
	}
}

// gcDue reports whether it is time to collect garbage.
func (w *World) gcDue() bool {
	events, nodes := w.sinceGC.Load(), w.nodeCount.Load()
	if nodes <= largeWorld {
		return events >= gcInterval
	}
	return events >= eventsPerNode*nodes || w.deliveredBytes.Load()-w.bytesAtLastGC >= bytesPerNode*nodes
}

// Reap ends the processes that have panicked. The world calls it after every event in the event queue.
// Call it also before the end of a run, to find panics since the last event.
func (w *World) Reap() {
	if p := detrt.Panics(); p != w.panics {
		w.panics = p
		for _, n := range w.Nodes() {
			n.checkPanic()
		}
	}
}

// Record implements trace.Recorder.
func (w *World) Record(e trace.Event) {
	if e.Kind == trace.NetDeliver {
		w.deliveredBytes.Add(uint64(e.Size))
	}
	w.mu.Lock()
	w.trace.Record(e)
	if s := w.options.Stop; s != nil && w.trace.Count() == s.Event+1 {
		w.scheduleStop()
	}
	w.mu.Unlock()
	for _, o := range w.observers {
		w.OutOfBand(func() { o.notify(e) })
	}
}

// OutOfBand calls f without side effects on the run's random streams. The run continues as if f had consumed no
// random numbers, not even for the hash seed of a new map. Observers use it to leave the run unchanged. f must
// not block, or start or wake goroutines.
func (w *World) OutOfBand(f func()) { detrt.OutOfBand(f) }

// Attach gives a value to all processes that start from now on. Patched libraries find it with detrt.Attached.
func (w *World) Attach(value any) { w.attached = value }

// Observe calls f for each event of the trace as it happens, and for each log line of nodes at or
// above a level, even if the trace does not record the line.
//
// f runs on the goroutine that causes the event, which may belong to a node and may hold locks of
// the network and of the node's disk. So f must neither block nor call the network or a disk; After
// can defer calls that do not block.
func (w *World) Observe(minLevel slog.Level, f func(trace.Event)) {
	w.observers = append(w.observers, observer{minLevel, f})
}

// ObserveDisks calls f for each operation of programs on the disks of all nodes, like a
// simdisk.Observer.
func (w *World) ObserveDisks(f func(*Node, simdisk.Operation) (hold <-chan struct{})) {
	w.diskObservers = append(w.diskObservers, f)
	for _, n := range w.Nodes() {
		n.observeDisk(f)
	}
}

// ObserveConnects calls f, as OutOfBand does, whenever a program makes the system call connect with an IP address.
func (w *World) ObserveConnects(f func(n *Node, to netip.AddrPort)) {
	w.connectObservers = append(w.connectObservers, f)
}

// ObserveStopTimeouts calls f, as OutOfBand does, when a process has outlived the timeout of Node.Stop, and still runs.
func (w *World) ObserveStopTimeouts(f func(n *Node, timeout time.Duration)) {
	w.stopObservers = append(w.stopObservers, f)
}

// ObserveSends calls f, as OutOfBand does, with the data that a program has sent over an IP socket, unless it has accepted
// that socket. f must not keep or change the data.
func (w *World) ObserveSends(f func(n *Node, to netip.AddrPort, data []byte)) {
	w.sendObservers = append(w.sendObservers, f)
}

// minLogLevel returns the lowest level of log lines that the trace or an observer needs.
func (w *World) minLogLevel() slog.Level {
	minLevel := w.options.LogLevel
	for _, o := range w.observers {
		minLevel = min(minLevel, o.minLevel)
	}
	return minLevel
}

// recordLog records a log line of a node, or passes it only to observers.
func (w *World) recordLog(level slog.Level, e trace.Event) {
	if level >= w.options.LogLevel {
		w.Record(e)
		return
	}
	for _, o := range w.observers {
		if level >= o.minLevel {
			w.OutOfBand(func() { o.notify(e) })
		}
	}
}

// Recordf records an event at the current time.
func (w *World) Recordf(kind trace.Kind, node, peer, format string, args ...any) {
	w.Record(trace.Event{At: w.Now(), Node: node, Kind: kind, Peer: peer, Text: fmt.Sprintf(format, args...)})
}

// Fingerprint returns the SHA-256 of all events so far.
func (w *World) Fingerprint() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.trace.Fingerprint()
}

// DeliveredBytes returns the number of bytes that the network has delivered, not counting TCP acknowledgements.
func (w *World) DeliveredBytes() uint64 { return w.deliveredBytes.Load() }

// Events returns the number of events that the world's event queue has run.
func (w *World) Events() uint64 { return w.loop.Ran() }

// Turns summarizes the turns that the nodes' goroutines have taken so far.
func (w *World) Turns() Turns { return detrt.TurnStats() }

// Now returns the true time since the start of the world.
func (w *World) Now() time.Duration { return w.loop.Now() }

// After schedules f to run after d, on the goroutine of the event queue. f must not block.
func (w *World) After(d time.Duration, f func()) { w.loop.After(d, f) }

// NewAgenda returns an empty list of events of the event queue, which can be replaced during the run.
func (w *World) NewAgenda() *event.Agenda { return w.loop.NewAgenda() }

// Go runs f in a new goroutine, like a go statement. The goroutine ends with the world at the latest.
func (w *World) Go(f func()) { go f() }

// Net returns the network.
func (w *World) Net() *simnet.Network { return w.net }

// Stream returns the random stream with the given name, such as "fuzzers". Its numbers depend only on the seed,
// the branches and the name.
func (w *World) Stream(name string) *rand.Rand {
	return rand.New(w.newSource(name))
}

// Stream returns the random stream for a seed and a name, for use before there is a World. Streams with different
// names are independent: drawing from one does not change the others.
func Stream(seed uint64, name string) *rand.Rand {
	return rand.New(rand.NewPCG(seed, hash(name)))
}

func hash(parts ...string) uint64 {
	h := fnv.New64a()
	for _, p := range parts {
		_, _ = h.Write([]byte(p + "\x00")) // never fails
	}
	return h.Sum64()
}

// Node returns the node with the given name, or nil.
func (w *World) Node(name string) *Node {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.nodes[name]
}

// Nodes lists all nodes, sorted by name.
func (w *World) Nodes() []*Node {
	w.mu.Lock()
	defer w.mu.Unlock()
	nodes := make([]*Node, 0, len(w.nodes))
	for _, n := range w.nodes {
		nodes = append(nodes, n)
	}
	slices.SortFunc(nodes, func(a, b *Node) int { return strings.Compare(a.name, b.name) })
	return nodes
}

// Violate records that an invariant does not hold. A repeated call with the same invariant and text
// does nothing.
func (w *World) Violate(invariant, format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	w.mu.Lock()
	known := w.violated[invariant+"\x00"+text] || slices.Contains(w.excused, invariant)
	if !known {
		w.violated[invariant+"\x00"+text] = true
		w.violations = append(w.violations, Violation{w.loop.Now(), invariant, text})
	}
	w.mu.Unlock()
	if !known {
		w.Recordf(trace.Check, "", "", "%s: %s", invariant, text)
	}
}

// Excuse makes Violate ignore an invariant from now on. It is for a fault whose documented effect breaks the invariant,
// such as the restore of a backup.
func (w *World) Excuse(invariant string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.excused = append(w.excused, invariant)
}

// Violations returns all violations, in the order of their discovery.
func (w *World) Violations() []Violation {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.violations)
}
