package commands

import (
	"fmt"
	"os"
	"slices"
	"strings"

	"tribune/scenarios/plan/explain"
	"tribune/scenarios/plan/format"
	"tribune/scenarios/report"
	"tribune/scenarios/spec"
	"tribune/sim/casefile"
)

// printNotes says where the user's own scenarios do less, or something else, than they seem to. A built-in scenario
// that -set changes is the user's own.
func (o runOptions) printNotes(files []string, all []*spec.Scenario) {
	for i, s := range all {
		text, isOwn := ownFile(files[i])
		if !isOwn && len(o.settings) == 0 {
			continue
		}
		notes := explain.Notes(*s)
		choseSeeds := o.seeds != "" || o.seed != 0
		if isOwn && s.Seeds > 1 && !choseSeeds && hasKey(text, "seeds") {
			notes = append(notes, fmt.Sprintf("one seed runs, since the key seeds is only for Go tests; "+
				"to run them all, give -seeds 1..%d", s.Seeds))
		}
		for _, note := range notes {
			o.printError("NOTE %s: %s", files[i], note)
		}
	}
}

// printUnmeasured names the measures that runs could not take, once for each file.
func (o runOptions) printUnmeasured(all []report.Summary) {
	for _, runs := range byFile(all) {
		for _, note := range unmeasured(runs) {
			o.printError("NOTE %s: %s", runs[0].File, note)
		}
	}
}

// unmeasured returns the distinct notes of runs on measures that they could not take.
func unmeasured(runs []report.Summary) []string {
	var notes []string
	counts := map[string]int{}
	for _, run := range runs {
		for _, note := range run.Unmeasured {
			if counts[note] == 0 {
				notes = append(notes, note)
			}
			counts[note]++
		}
	}
	for i, note := range notes {
		if counts[note] < len(runs) {
			notes[i] = fmt.Sprintf("in %d of %d runs %s", counts[note], len(runs), note)
		}
	}
	return notes
}

// variantNotes returns the notes on all variants. A note that they all have is listed once.
func variantNotes(variants []*variant) []string {
	var names []string
	var notes [][]string
	for _, v := range variants {
		own := slices.Concat(explain.Notes(*v.scenario), unmeasured(v.runs))
		if joins := explain.FirstJoins(*v.scenario); joins != "" {
			own = append(own, joins)
		}
		names = append(names, v.Name)
		notes = append(notes, own)
	}
	return mergeNotes(names, notes)
}

// mergeNotes returns each distinct note of some variants, with the names of those that have it.
func mergeNotes(names []string, byVariant [][]string) []string {
	var notes []string
	owners := map[string][]string{} // by note
	for i, own := range byVariant {
		for _, note := range own {
			if owners[note] == nil {
				notes = append(notes, note)
			}
			owners[note] = append(owners[note], names[i])
		}
	}
	for i, note := range notes {
		switch {
		case len(names) == 1:
			notes[i] = "NOTE " + note
		case len(owners[note]) == len(names):
			notes[i] = "NOTE all variants: " + note
		default:
			notes[i] = fmt.Sprintf("NOTE %s: %s", strings.Join(owners[note], "; "), note)
		}
	}
	return notes
}

// ownFile reports whether a scenario is not a built-in one, and returns its text if it can be read a second time.
func ownFile(name string) (text []byte, isOwn bool) {
	info, err := os.Stat(name)
	if err != nil || !info.Mode().IsRegular() {
		return nil, err == nil
	}
	text, _ = os.ReadFile(name) // it has just been read
	return text, !format.IsBuiltIn(name, text)
}

// hasKey reports whether a scenario file gives a top-level key a value.
func hasKey(text []byte, key string) bool {
	var values map[string]casefile.JSON
	_, err := casefile.Read("", text, &values)
	return err == nil && values[key] != ""
}
