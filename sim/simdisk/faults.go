package simdisk

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"syscall"

	"tribune/netmodel"
	"tribune/sim/trace"
)

// faults holds the active faults of a disk, and the options that they modify. The disk's lock
// guards them.
type faults struct {
	disk    *Disk
	options Options           // without the changes by faults
	changes []*func(*Options) // changes by the active faults, oldest first
	rules   []*failRule
	added   map[string]int // number of rules ever added, by name
	stalled chan struct{}  // closed at the end of the last stall; nil: none
	stalls  int            // number of current stalls

	readOnly int // number of calls of ReadOnly that are not undone
}

// Limit caps the capacity at bytes, which must be positive, until undo is called. Among several limits the lowest
// applies. Stored data stays, even above the limit.
func (f *faults) Limit(bytes int64) (undo func()) {
	return f.alter(func(o *Options) {
		if o.Capacity == 0 || bytes < o.Capacity {
			o.Capacity = bytes
		}
	})
}

// Slow sets the duration of syncs until undo is called. If several calls are active, the latest applies.
func (f *faults) Slow(syncs netmodel.Dist) (undo func()) {
	return f.alter(func(o *Options) { o.Sync = syncs })
}

func (f *faults) alter(change func(*Options)) (undo func()) {
	f.disk.mu.Lock()
	defer f.disk.mu.Unlock()
	f.disk.collectAll() // account for pending mmap writes under the old capacity
	c := &change
	f.changes = append(f.changes, c)
	return func() {
		f.disk.mu.Lock()
		defer f.disk.mu.Unlock()
		f.disk.collectAll()
		f.changes = slices.DeleteFunc(f.changes, func(x *func(*Options)) bool { return x == c })
	}
}

// effective returns the options with all changes by faults.
func (f *faults) effective() Options {
	o := f.options
	for _, change := range f.changes {
		(*change)(&o)
	}
	return o
}

// Stall blocks new operations (see FailRule.Op) until resume is called. Overlapping stalls last until all are resumed.
func (f *faults) Stall() (resume func()) {
	f.disk.mu.Lock()
	defer f.disk.mu.Unlock()
	if f.stalls++; f.stalls == 1 {
		f.stalled = make(chan struct{})
	}
	return sync.OnceFunc(func() {
		f.disk.mu.Lock()
		defer f.disk.mu.Unlock()
		if f.stalls--; f.stalls == 0 {
			close(f.stalled)
			f.stalled = nil
		}
	})
}

// Stalled reports whether operations are blocked now.
func (f *faults) Stalled() bool {
	f.disk.mu.Lock()
	defer f.disk.mu.Unlock()
	return f.stalls > 0
}

// FailRule makes operations fail.
type FailRule struct {
	Name string // names the random stream; rules with equal names are numbered
	// Op is "open", "read", "write", "sync", "syncdir", "rename", "remove", "truncate", "mkdir" or
	// "stat" (by name, not File.Stat); "" for all.
	Op          string
	Glob        string                     // pattern of the file's name (see Matches); for a rename, of the old one
	Choose      func(op, name string) bool // selects among these operations; nil: all
	Probability float64                    // 0 counts as 1
	Skip        int                        // number of matching operations to skip first
	Times       int                        // maximum number of failures; 0: unlimited
	Err         error                      // nil: syscall.EIO
	// OnFailure, if not nil, is called for each operation that the rule fails, and returns a suffix for the text of its event.
	// Like Choose, it runs on the goroutine of the operation, and must not use the disk.
	OnFailure func(op, name string) (note string)
}

type failRule struct {
	FailRule
	matched    int        // number of matching operations so far
	remaining  int        // remaining failures, if Times is set
	rng        *rand.Rand // its own stream, so that it does not depend on other rules
	streamName string     // name of rng's stream, for Reseed
}

// Fail adds a rule, and returns a function that removes it.
func (f *faults) Fail(r FailRule) (remove func()) {
	f.disk.mu.Lock()
	defer f.disk.mu.Unlock()
	if r.Err == nil {
		r.Err = syscall.EIO
	}
	f.added[r.Name]++
	streamName := fmt.Sprintf("disk fault %s %s %d", f.disk.name, r.Name, f.added[r.Name])
	rule := &failRule{FailRule: r, remaining: r.Times, rng: stream(f.disk.seed, streamName), streamName: streamName}
	f.rules = append(f.rules, rule)
	return func() {
		f.disk.mu.Lock()
		defer f.disk.mu.Unlock()
		for i, x := range f.rules {
			if x == rule {
				f.rules = append(f.rules[:i:i], f.rules[i+1:]...)
				return
			}
		}
	}
}

// inject returns the error of the first rule that fails the operation. Every matching rule with failures left
// consumes a random number, even after an earlier rule has fired, so that removing one rule does not shift the
// streams of the others.
func (f *faults) inject(op, name string) error {
	var first *failRule
	for _, r := range f.rules {
		if r.Op != "" && r.Op != op || r.Times > 0 && r.remaining == 0 {
			continue
		}
		if !Matches(r.Glob, name) || r.Choose != nil && !r.Choose(op, name) {
			continue
		}
		r.matched++
		if u := r.rng.Float64(); first == nil && r.matched > r.Skip && (r.Probability <= 0 || u < r.Probability) {
			first = r
		}
	}
	if first == nil {
		return nil
	}
	first.remaining--
	text := op + ": " + first.Err.Error()
	if first.OnFailure != nil {
		text += first.OnFailure(op, name)
	}
	f.disk.record(trace.DiskFail, name, 0, 0, text)
	return pathError(op, name, first.Err)
}
