package format

import (
	"bytes"
	"io/fs"
	"path/filepath"

	"tribune"
	"tribune/scenarios/spec"
)

// BuiltInFiles returns the sorted names of the scenario files that come with simctl, such as "locks.yaml".
func BuiltInFiles() []string {
	files, _ := fs.Glob(tribune.Scenarios(), "*.yaml") // the pattern is valid
	return files
}

// LoadBuiltIn is like [Load] for one of the [BuiltInFiles].
func LoadBuiltIn(file string) (*spec.Scenario, error) {
	text, err := fs.ReadFile(tribune.Scenarios(), file)
	if err != nil {
		return nil, err
	}
	return Parse(file, text)
}

// IsBuiltIn reports whether a file is one of the scenarios that come with simctl, unchanged.
func IsBuiltIn(file string, text []byte) bool {
	builtIn, err := fs.ReadFile(tribune.Scenarios(), filepath.Base(file))
	return err == nil && bytes.Equal(text, builtIn)
}
