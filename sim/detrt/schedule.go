package detrt

import (
	"fmt"
	"math"
	"math/bits"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Options configure a run.
type Options struct {
	Seed     uint64
	Schedule Schedule
	Start    time.Time // initial virtual time; 2000-01-01 UTC is used in place of an earlier time
}

// Schedule decides the order in which the goroutines of a node run. In every kind, the scheduler first picks one of
// all runnable goroutines uniformly. If that goroutine has no node, it runs next; otherwise
// a goroutine of its node does.
//
// With "shuffle", or "", the next goroutine is chosen uniformly from the runnable ones whenever a
// goroutine waits or yields. A goroutine keeps running until then, so its work between two waits is
// atomic. The exception, in every kind, is a busy loop. If the goroutines are never all blocked, every 100,000th
// scheduling point (see below) preempts its goroutine and advances virtual time by 10 ms. After
// 10,000 clock reads and yields, each further one advances virtual time by 1 µs, and preempts if possible.
//
// In the other kinds a goroutine can lose its turn at any scheduling point: before it locks a mutex, sends,
// receives, closes, selects or makes a simulated system call, even if it would not have to wait. Go, Sync, Atomic and Wake
// add points, in code outside the standard library. Between two points or waits no other goroutine runs, so every order
// is sequentially consistent, and plain memory accesses are not interleaved; the race detector checks these.
// With "walk" each point preempts with a probability of 1/2.
//
// "pct" is the scheduler of Burckhardt, Kothari, Musuvathi and Nagarakatti, A Randomized Scheduler
// with Probabilistic Guarantees of Finding Bugs, ASPLOS 2010. Each goroutine has a random priority,
// and the runnable one with the highest priority runs. At Depth-1 random steps, the change points, the
// priority of the running goroutine falls below all initial ones. A bug that needs Depth ordering
// constraints, among n goroutines and k steps, appears with a probability of at least
// 1/(n*k^(Depth-1)), whereas a uniform scheduler must make the right choice at each of many turns.
// The differences from the paper are:
//
//   - Each node has its own priorities, since nodes share no memory. With common priorities most change
//     points would have no effect, and one node would starve another. A goroutine that yields
//     (runtime.Gosched) probably waits for others, so it gets the lowest priority of its node.
//   - The steps of a node (points and turns) are divided into windows. Each window has new
//     priorities for all goroutines, and new change points: Depth-1 changes among millions of steps
//     would have no effect. The k of the bound is the size of the window. A bug has a new chance in
//     each window, if its steps fit into one. So by default each node picks a random size, a power
//     of two from 16 to 16384. Windows also prevent starvation, because priorities change. The
//     bound of the paper does not cover a bug whose steps lie in different windows.
type Schedule struct {
	Kind   string `yaml:"kind"`   // shuffle, walk or pct
	Depth  int    `yaml:"depth"`  // for pct, 1 to 16; 1 has no change points; 0 means 3
	Window int    `yaml:"window"` // for pct, in steps; 0: a random size for each node

	Go     bool `yaml:"go" json:",omitzero"`     // also switch after a go statement
	Sync   bool `yaml:"sync" json:",omitzero"`   // also before all operations of package sync, and within Once.Do
	Atomic bool `yaml:"atomic" json:",omitzero"` // also before the methods of the types of package sync/atomic
	Wake   bool `yaml:"wake" json:",omitzero"`   // also after a channel operation, an unlock or a signal
}

// pointClass is a class of optional scheduling points.
type pointClass struct {
	name    string
	enabled *bool
}

// classes lists the classes, in the order of the runtime's bits.
func (s *Schedule) classes() []pointClass {
	return []pointClass{{"go", &s.Go}, {"sync", &s.Sync}, {"atomic", &s.Atomic}, {"wake", &s.Wake}}
}

// WithRandomPoints returns s with a random subset of the optional points. All of them together would hide those bugs
// that need a goroutine to get far without a switch.
func (s Schedule) WithRandomPoints(rng *rand.Rand) Schedule {
	for _, c := range s.classes() {
		*c.enabled = rng.IntN(2) == 0
	}
	return s
}

// Limits of a Schedule.
const (
	MaxDepth  = 16
	MaxWindow = 1 << 30

	defaultDepth = 3
)

// Kinds lists the kinds of schedules.
func Kinds() []string { return []string{"shuffle", "walk", "pct"} }

// Check returns an error if the schedule is not valid.
func (s Schedule) Check() error {
	switch {
	case s.Kind != "" && !slices.Contains(Kinds(), s.Kind):
		return fmt.Errorf("schedule: %q is not one of %s", s.Kind, strings.Join(Kinds(), ", "))
	case s.Kind != "pct" && (s.Depth != 0 || s.Window != 0):
		return fmt.Errorf("schedule: only pct has a depth and a window")
	case s.Depth < 0 || s.Depth > MaxDepth:
		return fmt.Errorf("schedule: depth %d is not between 1 and %d", s.Depth, MaxDepth)
	case s.Window < 0 || s.Window > MaxWindow:
		return fmt.Errorf("schedule: a window of %d steps is not between 1 and %d", s.Window, MaxWindow)
	}
	return nil
}

// depth returns the depth of pct, or the default if none is set.
func (s Schedule) depth() int {
	if s.Depth == 0 {
		return defaultDepth
	}
	return s.Depth
}

// ParseSchedule parses the output of String: shuffle, walk, pct, pct:DEPTH or pct:DEPTH:WINDOW, followed by any of
// +go, +sync, +atomic and +wake.
func ParseSchedule(text string) (Schedule, error) {
	terms := strings.Split(text, "+")
	parts := strings.Split(terms[0], ":")
	s := Schedule{Kind: parts[0]}
	for _, name := range terms[1:] {
		i := slices.IndexFunc(s.classes(), func(c pointClass) bool { return c.name == name })
		if i < 0 {
			return s, fmt.Errorf("schedule %q: %q is not one of go, sync, atomic, wake", text, name)
		}
		*s.classes()[i].enabled = true
	}
	numbers := []*int{&s.Depth, &s.Window}
	if len(parts) > 1+len(numbers) {
		return s, fmt.Errorf("schedule %q: want a kind or pct:DEPTH:WINDOW", text)
	}
	for i, part := range parts[1:] {
		n, err := strconv.Atoi(part)
		if err != nil || n < 1 {
			return s, fmt.Errorf("schedule %q: %q is not a positive integer", text, part)
		}
		*numbers[i] = n
	}
	if s.Kind == "" {
		return s, fmt.Errorf("schedule %q is not one of %s", text, strings.Join(Kinds(), ", "))
	}
	return s, s.Check()
}

// String formats the schedule for ParseSchedule.
func (s Schedule) String() string {
	text := s.Kind
	if text == "" {
		text = "shuffle"
	}
	if s.Depth > 0 || s.Window > 0 {
		text += fmt.Sprintf(":%d", s.depth())
	}
	if s.Window > 0 {
		text += fmt.Sprintf(":%d", s.Window)
	}
	for _, c := range s.classes() {
		if *c.enabled {
			text += "+" + c.name
		}
	}
	return text
}

// Turns summarizes the turns of goroutines of nodes. A goroutine that continues before any other
// one of its node runs has no new turn.
type Turns struct {
	Count     uint64
	Preempted uint64   // preemptions by walk or pct at scheduling points
	Order     uint64   // hash of the goroutines in order of their turns; equal for equal interleavings
	Pairs     Features // entry functions of the goroutines of two successive turns of a node
	Windows   Features // entry functions of the goroutines of four successive turns of a node
}

// Features is a set of features, such as the sequences in Turns, as a bitmap of their hashes. Several features may
// share a bit. Only sets from the same binary can be joined or compared.
type Features []byte

// Len returns the number of bits that are set. Features that share a bit count once.
func (f Features) Len() int {
	n := 0
	for _, b := range f {
		n += bits.OnesCount8(b)
	}
	return n
}

// Estimate returns the most likely number of features, from the number of bits that are set (linear
// counting: Whang, Vander-Zanden and Taylor, 1990). It is infinite if all bits are set.
func (f Features) Estimate() float64 {
	m := float64(8 * len(f))
	if m == 0 {
		return 0
	}
	return m * math.Log(m/(m-float64(f.Len())))
}

// Join returns the union of two sets, and the number of bits that only other has.
func (f Features) Join(other Features) (union Features, added int) {
	union = make(Features, max(len(f), len(other)))
	copy(union, f)
	for i, b := range other {
		added += bits.OnesCount8(b &^ union[i])
		union[i] |= b
	}
	return union, added
}
