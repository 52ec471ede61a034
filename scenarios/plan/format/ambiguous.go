package format

import (
	"fmt"
	"strings"

	"tribune/scenarios/spec"
	"tribune/sim/casefile"
)

// ambiguousNumbers returns the value of Scenario.Ambiguous, given the spelling of each number by its path.
func ambiguousNumbers(s spec.Scenario, spellings map[string]string) (paths []string) {
	if s.Allow.MissedFaults { // generated faults mean what they say
		return nil
	}
	// Elsewhere, 20% or 0.2 is how far a clock is off.
	checkClock := func(path string, rate float64) {
		const slowestPlausible = 0.5
		if rate <= slowestPlausible && !casefile.IsRelative(spellings[path]) {
			paths = append(paths, path)
		}
	}
	// Elsewhere, 1 is 1 % of the packets.
	checkShare := func(path string, share float64) {
		if share == 1 && !strings.HasSuffix(spellings[path], "%") {
			paths = append(paths, path)
		}
	}
	if rates := s.Clocks.Rates; len(rates) == 2 {
		checkClock("clocks.rates[1]", rates[1])
	}
	checkShare("network.loss", s.Network.Loss)
	for i, f := range s.Faults {
		fault := fmt.Sprintf("faults[%d].", i)
		switch f.Kind {
		case "clock-drift":
			checkClock(fault+"rate", f.Rate)
		case "loss":
			checkShare(fault+"rate", f.Rate)
			checkShare(fault+"duplicate", f.Duplicate)
			checkShare(fault+"reorder", f.Reorder)
		}
	}
	return paths
}
