package config

import (
	"fmt"
	"reflect"
	"slices"
)

// MergeFiles is like [Config.Merge] for a file, or for the configuration files of a directory, which must have some.
func (c *Config) MergeFiles(name string) error {
	l := commandLine{files: []string{name}}
	found := false
	err := l.read(func(file string, text []byte) error {
		found = true
		return l.loadFile(c, file, text)
	})
	if err == nil && !found {
		return fmt.Errorf("%s has no .hcl or .json files", name)
	}
	return err
}

// Explicit returns the settings that were set, by dotted key, with the values of their fields. They include
// secrets, but no services, checks or watches.
func (c *Config) Explicit() map[string]any {
	values := map[string]any{}
	for _, s := range settings() {
		if !c.explicit[s.key] {
			continue
		}
		values[s.key] = reflect.ValueOf(s.target(c)).Elem().Interface()
	}
	for _, o := range c.overrides() { // the result does not show which file came later
		values[o.current] = o.value.Interface()
	}
	return values
}

// Ignored returns the keys of Consul that were set, and have no effect in this version.
func (c *Config) Ignored() []string { return slices.Clone(c.ignored) }
