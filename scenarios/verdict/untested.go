package verdict

import (
	"slices"

	"tribune/scenarios/spec"
	"tribune/sim/exercise"
	"tribune/sim/exercise/untested"
)

// notChecked returns a warning that allow.unchecked accepts. isCertain says that it follows from the file, whatever the
// seed, so that one run suffices to fail a command.
func notChecked(subject, text string, isCertain bool) exercise.Gap {
	g := exercise.Gap{Severity: exercise.Warning, Subject: subject, Text: "not checked: " + text, Accept: exercise.AcceptUnchecked}
	if isCertain {
		g.MinRuns = 1
	}
	return g
}

// weakened returns a warning that allow.weakened accepts.
func weakened(subject, text string) exercise.Gap {
	return exercise.Gap{Severity: exercise.Warning, Subject: subject, Text: text, Accept: exercise.AcceptWeakened}
}

// Untested returns the gaps for which a command fails if all its runs of a file have them. Those are the warnings that name
// a setting to accept them: the others are about what promises nothing, such as stale reads.
func (r Result) Untested(file spec.Scenario) []untested.Gap {
	if !r.OK() || !file.IsHeldToItsDescription() {
		return nil
	}
	return slices.DeleteFunc(exercise.Warnings(r.Exercised.Gaps), func(g untested.Gap) bool { return g.Accept == "" })
}
