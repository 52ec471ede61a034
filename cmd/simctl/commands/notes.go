package commands

import (
	"bytes"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"tribune/scenarios"
	"tribune/scenarios/explain"
	"tribune/scenarios/spec"
	"tribune/sim/casefile"
)

// printNotes says where the user's own files do less, or something else, than they seem to.
func (o runOptions) printNotes(files []string, all []*spec.Scenario) {
	for i, s := range all {
		text, isOwn := ownFile(files[i])
		if !isOwn {
			continue
		}
		notes := explain.Notes(*s)
		choseSeeds := o.seeds != "" || o.seed != 0
		if s.Seeds > 1 && !choseSeeds && hasKey(text, "seeds") {
			notes = append(notes, fmt.Sprintf("one seed runs, since the key seeds is only for Go tests; "+
				"to run them all, give -seeds 1..%d", s.Seeds))
		}
		for _, note := range notes {
			o.printError("NOTE %s: %s", files[i], note)
		}
	}
}

// ownFile reports whether a scenario is not a built-in one, and returns its text if it can be read a second time.
func ownFile(name string) (text []byte, isOwn bool) {
	info, err := os.Stat(name)
	if err != nil || !info.Mode().IsRegular() {
		return nil, err == nil
	}
	text, _ = os.ReadFile(name) // it has just been read
	builtIn, err := fs.ReadFile(scenarios.Shipped(), filepath.Base(name))
	return text, err != nil || !bytes.Equal(text, builtIn)
}

// hasKey reports whether a scenario file gives a top-level key a value.
func hasKey(text []byte, key string) bool {
	var values map[string]casefile.JSON
	_, err := casefile.Read("", text, &values)
	return err == nil && values[key] != ""
}
