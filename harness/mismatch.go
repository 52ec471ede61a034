package harness

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"tribune/sim/launch"
)

// A run takes its system from the Systems of TestMain, in a process without the test's flags and environment. This file
// notices if the test describes another system.
//
// The test's values are not handed to the run instead: System.Main is a function of each start, the clients would keep other
// keys than the nodes, and a saved case would replay another system. Nor does a run describe its own system, since a call of
// Main there means that a node starts. A separate process does.

// samplerName selects Systems.writeSamples in a child process.
const samplerName = "harness-settings"

// writeSamples is the function of a child process. It writes the settings of a system several times, since Main may return
// other arguments for a restart.
func (all Systems) writeSamples(system []byte, out io.Writer) {
	const starts = 8
	var samples []settings
	defer func() {
		if len(samples) > 0 {
			_ = recover() // Main need not expect so many starts
		}
		_ = json.NewEncoder(out).Encode(samples) // the parent reports a missing output
	}()
	if s, err := all.get(string(system)); err == nil {
		for range starts {
			samples = append(samples, s.describe(nil))
		}
	}
}

// A sampling is what child processes have reported about one system.
type sampling struct {
	samples     []settings
	processes   int
	first, last time.Time // when the first process ended, and when the last one began
}

// samplings saves each call of Systems.Run a further process.
var samplings struct {
	mu       sync.Mutex
	bySystem map[string]*sampling // nil unless Systems.Main has been called, without which a child would run the tests
}

// A setting counts as constant if this many processes agree on it over this time. A random choice between two values then
// varies, and so does the time in seconds. Only a test that is about to fail needs so many.
const (
	conclusiveProcesses = 32
	conclusiveTime      = time.Second
)

// checkSameAsRuns returns an error if runs would ignore a setting of a system. A setting that differs between processes or
// starts, such as a generated key or the time, does not count. If the system is invalid, it leaves the error to its caller.
func (all Systems) checkSameAsRuns(ctx context.Context, system string) error {
	samplings.mu.Lock()
	defer samplings.mu.Unlock()
	s, err := all.get(system)
	if err != nil || samplings.bySystem == nil {
		return nil
	}
	if samplings.bySystem[system] == nil {
		samplings.bySystem[system] = &sampling{}
	}
	runs := samplings.bySystem[system]
	test := s.describe(realPaths())
	for {
		if runs.processes > 0 {
			names := differences(test, runs.samples)
			if len(names) == 0 {
				return nil
			}
			if runs.processes >= conclusiveProcesses && runs.last.Sub(runs.first) >= conclusiveTime {
				return mismatchError(system, names)
			}
			time.Sleep(conclusiveTime / conclusiveProcesses)
		}
		if err := runs.extend(ctx, system); err != nil {
			return fmt.Errorf("system %q: %w", system, err)
		}
	}
}

// extend adds the samples of one more process.
func (s *sampling) extend(ctx context.Context, system string) error {
	began := time.Now()
	var stderr strings.Builder
	out, err := launch.Output(ctx, launch.Spec{Main: samplerName, Input: []byte(system), Stderr: &stderr, Ordinary: true})
	var samples []settings
	if err == nil {
		err = json.Unmarshal(out, &samples)
	}
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case err != nil:
		return fmt.Errorf("ask a child process for its settings: %w\n%s", err, &stderr)
	case len(samples) == 0:
		return fmt.Errorf("runs have no valid system of this name. %s", variantAdvice)
	}
	if s.processes == 0 {
		s.first = time.Now()
	}
	s.last = began
	s.processes++
	s.samples = append(s.samples, samples...)
	return nil
}

// differences returns the sorted names of the settings on which all samples agree with each other, but not with the test.
func differences(test settings, samples []settings) (names []string) {
	both := maps.Clone(samples[0])
	maps.Copy(both, test)
	for _, name := range slices.Sorted(maps.Keys(both)) {
		ofTest, inTest := test[name]
		ofRuns, inRuns := samples[0][name]
		when := both[name].When
		isCompared := when == always || when == ifInTest && inTest || when == ifInBoth && inTest && inRuns
		varies := slices.ContainsFunc(samples, func(s settings) bool { return s[name] != ofRuns })
		if isCompared && !varies && ofTest.Sum != ofRuns.Sum {
			names = append(names, name)
		}
	}
	return names
}

const variantAdvice = "They take it from the Systems of TestMain, in a process without the flags and the environment of " +
	"go test. Add each variant there under a name of its own, and let the test choose the name"

// mismatchError returns the error for the names of the settings that differ.
func mismatchError(system string, names []string) error {
	const maxNames = 4
	list := strings.Join(names[:min(len(names), maxNames)], ", ")
	if more := len(names) - maxNames; more > 0 {
		list += fmt.Sprintf(" and %d more", more)
	}
	return fmt.Errorf("system %q: runs would use another system than the test describes, which differs in %s. %s",
		system, list, variantAdvice)
}
