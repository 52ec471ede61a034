package explain

import (
	"fmt"
	"slices"
	"time"

	"tribune/scenarios/spec"
)

// habitNotes points out values that mean something else in other tools, such as netem and Chaos Mesh.
func habitNotes(s spec.Scenario) (notes []string) {
	noteClock := func(key string, rate float64) {
		if slices.Contains(s.Ambiguous, key) {
			notes = append(notes, fmt.Sprintf("%s makes a clock run at %.3[2]g%% of true time; for one that is %.3[2]g%% fast or slow, "+
				"write +%.3[2]g%% or -%.3[2]g%%", key, 100*rate))
		}
	}
	noteShare := func(key string) {
		if slices.Contains(s.Ambiguous, key) {
			notes = append(notes, key+" is 1, which means every packet; write 1% for one in a hundred, or else 100%")
		}
	}
	if rates := s.Clocks.Rates; len(rates) == 2 {
		noteClock("clocks.rates[1]", rates[1])
	}
	noteShare("network.loss")
	for i, f := range s.Faults {
		fault := fmt.Sprintf("faults[%d].", i)
		switch f.Kind {
		case "clock-drift":
			noteClock(fault+"rate", f.Rate)
		case "loss":
			noteShare(fault + "rate")
			noteShare(fault + "duplicate")
			noteShare(fault + "reorder")
		}
		if seemsToVaryDelay(f) && !s.Allow.MissedFaults { // generated faults mean what they say
			notes = append(notes, fmt.Sprintf("%sjitter postpones the start of the fault by up to %v; "+
				"it does not vary the delay, which is random already", fault, f.Jitter))
		}
	}
	return notes
}

// seemsToVaryDelay reports whether the jitter of a fault looks like that of the delay which the fault adds.
func seemsToVaryDelay(f spec.Fault) bool {
	const shortJitter = 500 * time.Millisecond
	addsDelay := f.Kind == "slow-link" || f.Kind == "disk-slow" || f.Reorder > 0
	isShort := f.Jitter.Duration > 0 && f.Jitter.Duration <= max(f.By.Duration, shortJitter)
	hasTrigger := f.On != "" // then a short jitter spreads the fault around the event
	return addsDelay && isShort && !hasTrigger
}
