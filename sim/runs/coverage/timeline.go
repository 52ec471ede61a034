package coverage

import (
	"context"
	"debug/elf"
	"errors"
	"fmt"
	"time"
	"unsafe"

	"tribune/sim/trace"
)

// A Timeline records when each instrumented basic block of the running program first ran. It ignores execution
// counts: a new count is rarely of interest, and would divert a search from new code. It reads the counters in memory,
// since package runtime/coverage encodes all of them at each call, which is too slow to do ten times per second of
// virtual time.
type Timeline struct {
	counters []uint32
	seen     []bool // for each counter, whether its block is recorded
	moments  []trace.Moment
}

// NewTimeline returns an empty timeline. The running program must have been built with launch.Options.Cover.
func NewTimeline() (*Timeline, error) {
	from, to, err := counterSection("/proc/self/exe")
	if err != nil {
		return nil, fmt.Errorf("find the coverage counters: %w", err)
	}
	counters := unsafe.Slice((*uint32)(unsafe.Add(nil, from)), (to-from)/4)
	return &Timeline{counters: counters, seen: make([]bool, len(counters))}, nil
}

// counterSection returns the address range of a program's coverage counters.
func counterSection(file string) (from, to uint64, err error) {
	f, err := elf.Open(file)
	if err != nil {
		return 0, 0, err
	}
	defer func() { _ = f.Close() }() // opened read-only
	if f.Type != elf.ET_EXEC {
		return 0, 0, fmt.Errorf("the program is of type %v: build it with -buildmode=exe", f.Type)
	}
	symbols, err := f.Symbols()
	if err != nil {
		return 0, 0, fmt.Errorf("%w: build the program without -ldflags=-s", err)
	}
	for _, s := range symbols {
		switch s.Name {
		case "runtime.covctrs":
			from = s.Value
		case "runtime.ecovctrs":
			to = s.Value
		}
	}
	if from >= to {
		return 0, 0, errors.New("the program has none")
	}
	return from, to, nil
}

// Sample records the blocks that have first run since the last call.
func (t *Timeline) Sample(now time.Duration) {
	// Each function's counters follow a header of three words: the number of counters, the package ID and the function
	// ID (FirstCtrOffset in Go's package internal/coverage). The header is zero until the function is first called.
	const header = 3
	var reached []uint32
	for i := 0; i < len(t.counters); {
		n := int(t.counters[i])
		if n == 0 {
			i++
			continue
		}
		end := min(i+header+n, len(t.counters))
		for i += header; i < end; i++ {
			if !t.seen[i] && t.counters[i] > 0 {
				reached = append(reached, uint32(i))
				t.seen[i] = true
			}
		}
	}
	if len(reached) > 0 {
		t.moments = append(t.moments, trace.Moment{At: now, Blocks: reached})
	}
}

// Moments returns the samples that had new blocks.
func (t *Timeline) Moments() []trace.Moment { return t.moments }

// Discard calls run with a child of ctx, and then removes the coverage data of the runs that were started with it.
func Discard(ctx context.Context, run func(context.Context)) error {
	c, err := NewCollector()
	if err != nil {
		return err
	}
	run(c.Context(ctx))
	return c.Close()
}
