package lab

import (
	"errors"
	"flag"
	"fmt"
	"hash/fnv"
	"io"
	"reflect"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"testing"
)

// seedsFlag names the flag that selects seeds.
const seedsFlag = "lab.seeds"

// seedRange is an inclusive range of seeds, and a flag.Value. The zero value is unset.
type seedRange struct{ first, last uint64 }

func (r *seedRange) String() string { return "" }

func (r *seedRange) Set(text string) error {
	first, last, isRange := strings.Cut(text, "..")
	if !isRange {
		last = first
	}
	a, errFirst := strconv.ParseUint(first, 10, 63)
	b, errLast := strconv.ParseUint(last, 10, 63)
	if errFirst != nil || errLast != nil || a == 0 || b < a {
		return errors.New("give a positive number, or a range such as 1..50")
	}
	*r = seedRange{a, b}
	return nil
}

// tests is what the process knows about its calls of Test.
var tests struct {
	seeds seedRange // of the flag

	mu    sync.Mutex
	calls map[string]uint64 // by the name of the subtest
}

func init() {
	flag.Var(&tests.seeds, seedsFlag, "run each lab.Test under the seeds `A..B` (default: 1, and with -count the next ones)")
	tests.calls = map[string]uint64{}
}

// nextSeeds counts a call of Test, and returns its seeds.
func nextSeeds(name string) seedRange {
	tests.mu.Lock()
	defer tests.mu.Unlock()
	tests.calls[name]++
	if tests.seeds.first > 0 {
		return tests.seeds
	}
	return seedRange{tests.calls[name], tests.calls[name]}
}

// worldSeed returns the seed of a test's world, so that tests under the same seed get different random numbers.
func worldSeed(name string, seed uint64) uint64 {
	h := fnv.New64a()
	_, _ = io.WriteString(h, name) // never fails
	return h.Sum64() + seed - 1
}

// inRealTime returns the top-level tests that the flags select, and that have not called Test.
func inRealTime(m *testing.M) (names []string) {
	matches := func(flagName, test string) bool {
		pattern, _, _ := strings.Cut(flag.Lookup(flagName).Value.String(), "/")
		ok, _ := regexp.MatchString(pattern, test) // package testing has reported an invalid one
		return ok && (pattern != "" || flagName == "test.run")
	}
	tests.mu.Lock()
	defer tests.mu.Unlock()
	simulated := map[string]bool{}
	for name := range tests.calls {
		top, _, _ := strings.Cut(name, "/")
		simulated[top] = true
	}
	all := reflect.ValueOf(m).Elem().FieldByName("tests") // package testing does not export them
	if !all.IsValid() || flag.Lookup("test.list").Value.String() != "" {
		return nil
	}
	for _, test := range all.Seq2() {
		name := test.FieldByName("Name").String()
		if !simulated[name] && matches("test.run", name) && !matches("test.skip", name) {
			names = append(names, name)
		}
	}
	return names
}

// warnOfRealTime names the tests that lab.Main has not simulated.
func warnOfRealTime(w io.Writer, names []string) {
	const maxNames = 3
	if len(names) > maxNames+1 {
		names = append(names[:maxNames], fmt.Sprintf("%d more", len(names)-maxNames))
	}
	if len(names) > 0 {
		fmt.Fprintf(w, "lab: these tests did not call lab.Test, and so ran in real time on the real machine: %s\n",
			strings.Join(names, ", "))
	}
}
