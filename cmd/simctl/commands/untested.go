package commands

import (
	"fmt"
	"strings"

	"tribune/internal/text"
	"tribune/scenarios/report"
	"tribune/sim/exercise"
	"tribune/sim/exercise/untested"
)

// sharedGaps returns the gaps that all runs have, unless bad luck may explain them, and the number of seeds.
func sharedGaps(runs []report.Summary) (gaps []untested.Gap, seeds int) {
	var shared untested.Shared
	distinct := map[uint64]bool{}
	for _, run := range runs {
		shared.Add(run.Gaps)
		distinct[run.Seed] = true
	}
	shared.Runs = len(distinct) // variants that run on the same seed have much the same luck
	return shared.Conclusive(), shared.Runs
}

// untestedReason returns the text of the verdict with which runs fail for the gaps that they share.
func untestedReason(gaps []untested.Gap, seeds int) string {
	var sentences []string
	for _, words := range describeGaps(gaps) {
		sentences = append(sentences, strings.Join(words, " "))
	}
	return fmt.Sprintf("tested too little in %s: %s", text.Count(seeds, "seed"), strings.Join(sentences, ". "))
}

// describeGaps returns the words of a sentence for each gap. The setting that accepts it counts as one word, so that it can
// be copied from wrapped text.
func describeGaps(gaps []untested.Gap) (sentences [][]string) {
	for _, g := range gaps {
		words := strings.Fields(strings.TrimSuffix(g.String(), g.Accept))
		sentences = append(sentences, append(words, g.Accept))
	}
	if line, joined := exercise.JoinAllow(gaps); joined {
		sentences = append(sentences, []string{"as one line:", line})
	}
	return sentences
}

// printUntested prints why a command fails although its runs have passed. size is their number, such as "10 seeds".
func (o runOptions) printUntested(name, size string, gaps []untested.Gap) {
	o.printf("FAILED %s: tested too little in %s:\n", name, size)
	for _, words := range describeGaps(gaps) {
		o.printWords("  - ", words)
	}
}

// failUntested fails the runs of each file for the gaps that they share, and prints those. It returns the number of such runs.
func (o runOptions) failUntested(all []report.Summary) (failed int) {
	for _, runs := range byFile(all) {
		gaps, seeds := sharedGaps(runs)
		if len(gaps) == 0 {
			continue
		}
		o.println()
		o.printUntested(runs[0].Scenario, text.Count(seeds, "seed"), gaps)
		reason := untestedReason(gaps, seeds)
		for i := range runs {
			runs[i].FailUntested(gaps, reason)
		}
		failed += len(runs)
	}
	return failed
}

// failUntestedVariants fails the runs of the variants for the gaps that they all share. A gap of only some variants is a
// result of the comparison.
func failUntestedVariants(variants ...*variant) {
	var all []report.Summary
	for _, v := range variants {
		all = append(all, v.runs...)
	}
	gaps, seeds := sharedGaps(all)
	if len(gaps) == 0 {
		return
	}
	for _, v := range variants {
		for i := range v.runs {
			v.runs[i].FailUntested(gaps, untestedReason(gaps, seeds))
		}
	}
}
