package settings

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"os"
	"reflect"
	"slices"
	"strings"
)

// Settings describe the data of a system that its runs use, so that two processes can compare their systems. The keys are
// names for the user, such as "variable MODE of a".
type Settings map[string]setting

// A setting has only a checksum of its value, which may be secret.
type setting struct {
	Sum  string
	When Condition
}

// A Condition says when a setting is compared.
type Condition int

// The conditions.
const (
	Always   Condition = iota
	IfInTest           // the runs may check more than the test asks for
	IfInBoth           // its name may be generated, and another setting lists the names
	ignored            // the test has put something of the real machine there
)

// A Describer collects the settings of a system.
type Describer struct {
	settings Settings
	// realPaths are paths of the real machine, such as the parent of t.TempDir. The simulated disk has nothing there, so it
	// does not matter which one a run gets.
	realPaths []string
}

// NewDescriber returns a Describer that ignores the settings that contain one of realPaths.
func NewDescriber(realPaths []string) Describer {
	return Describer{settings: Settings{}, realPaths: realPaths}
}

// Settings returns what has been added.
func (d Describer) Settings() Settings { return d.settings }

// RealPaths returns the paths in this process's environment.
func RealPaths() []string {
	paths := []string{os.TempDir() + "/", os.Getenv("TMPDIR"), os.Getenv("GOTMPDIR"), os.Getenv("HOME"), os.Getenv("PATH")}
	return slices.DeleteFunc(paths, func(path string) bool { return len(path) <= len("/") })
}

// Add adds a setting with a list of values. The order of the values, and of the lines and the comma-separated parts of each,
// does not matter: it may be that of a map.
func (d Describer) Add(name string, when Condition, values ...string) {
	parts := strings.Split(strings.ReplaceAll(strings.Join(values, "\n"), ",", "\n"), "\n")
	slices.Sort(parts)
	d.addText(name, when, strings.Join(parts, "\n"))
}

// AddData adds a setting with a value of any type, unless that has a function or a channel.
func (d Describer) AddData(name string, when Condition, value any) {
	if encoded, err := json.Marshal(value); err == nil {
		d.addText(name, when, string(encoded))
	}
}

func (d Describer) addText(name string, when Condition, text string) {
	if slices.ContainsFunc(d.realPaths, func(path string) bool { return strings.Contains(text, path) }) {
		when = ignored
	}
	d.settings[name] = setting{Sum: fmt.Sprintf("%x", sha256.Sum256([]byte(text))), When: when}
}

// AddFields adds a setting for each exported field of a struct, or of a pointer to one, except for the fields that skip names.
// It adds nothing for a value of another type.
func (d Describer) AddFields(name string, value any, skip ...string) {
	v := reflect.Indirect(reflect.ValueOf(value))
	if v.Kind() != reflect.Struct {
		return
	}
	for i := range v.NumField() {
		field := v.Type().Field(i)
		if field.IsExported() && !slices.Contains(skip, field.Name) {
			d.AddData(name+"."+field.Name, Always, v.Field(i).Interface())
		}
	}
}
