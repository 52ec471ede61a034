package settings

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"tribune/sim/launch"
)

// SamplerName selects the function of a child process that reports on a system. It gets the system's name, and writes a list of
// Settings in JSON.
const SamplerName = "harness-settings"

// A Sampling is what child processes have reported about one system. The zero value is ready, and not safe for concurrent use.
type Sampling struct {
	samples     []Settings
	processes   int
	first, last time.Time // when the first process ended, and when the last one began
}

// A setting counts as constant if this many processes agree on it over this time. A random choice between two values then
// varies, and so does the time in seconds. Only a test that is about to fail needs so many.
const (
	conclusiveProcesses = 32
	conclusiveTime      = time.Second
)

// Check returns an error if the system of the test has other settings than that of its runs. It starts as many further processes
// as that takes. A setting that differs between processes or starts, such as a generated key or the time, does not count.
func (s *Sampling) Check(ctx context.Context, system string, test Settings) error {
	for {
		if s.processes > 0 {
			names := differences(test, s.samples)
			if len(names) == 0 {
				return nil
			}
			if s.processes >= conclusiveProcesses && s.last.Sub(s.first) >= conclusiveTime {
				return mismatchError(system, names)
			}
			time.Sleep(conclusiveTime / conclusiveProcesses)
		}
		if err := s.extend(ctx, system); err != nil {
			return fmt.Errorf("system %q: %w", system, err)
		}
	}
}

// extend adds the samples of one more process.
func (s *Sampling) extend(ctx context.Context, system string) error {
	began := time.Now()
	var stderr strings.Builder
	out, err := launch.Output(ctx, launch.Spec{Main: SamplerName, Input: []byte(system), Stderr: &stderr, Ordinary: true})
	var samples []Settings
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
func differences(test Settings, samples []Settings) (names []string) {
	both := maps.Clone(samples[0])
	maps.Copy(both, test)
	for _, name := range slices.Sorted(maps.Keys(both)) {
		ofTest, inTest := test[name]
		ofRuns, inRuns := samples[0][name]
		when := both[name].When
		isCompared := when == Always || when == IfInTest && inTest || when == IfInBoth && inTest && inRuns
		varies := slices.ContainsFunc(samples, func(s Settings) bool { return s[name] != ofRuns })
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
