// Package format reads, checks and writes scenario files.
//
//   - parse.go: reading and writing; set.go: settings from a command line; builtin.go: the files that come with simctl.
//   - groups.go: the current and older keys of client groups.
//   - applications.go, config.go, zones.go: the description of a site, and its files; zeros.go: keys with the value 0.
//   - ambiguous.go: numbers that other tools read differently.
//   - check.go: validation, with errors that name the line; acl.go, audits.go, branches.go, datacenters.go,
//     steps.go, tour.go and upgrade.go validate those parts of a scenario. Package features says which parts go together.
package format

import (
	"cmp"
	"path/filepath"
	"strings"
	"time"

	"tribune/internal/userfile"
	"tribune/scenarios/spec"
	"tribune/scenarios/workload"
	"tribune/sim/casefile"
	"tribune/sim/nemesis"
)

// Load reads a scenario file. An error names the file and, where possible, the line and a correction.
func Load(file string) (*spec.Scenario, error) {
	b, err := userfile.ReadFile(file)
	if err != nil {
		return nil, err
	}
	return Parse(file, b)
}

// Parse parses and validates the text of a scenario file. It reads the files that the text names, relative to file;
// the result no longer depends on them.
func Parse(file string, text []byte) (*spec.Scenario, error) { return ParseWith(file, text, nil) }

// ParseWith is like [Parse] for the file as the settings change it.
func ParseWith(file string, text []byte, settings []casefile.Setting) (*spec.Scenario, error) {
	return parse(file, text, settings, 0)
}

// ParseFor is like [ParseWith] for a caller that then sets the length of the fault phase to duration. So it also accepts
// a scenario that is valid only with that longer phase.
func ParseFor(file string, text []byte, settings []casefile.Setting, duration time.Duration) (*spec.Scenario, error) {
	s, err := ParseWith(file, text, settings)
	if err != nil && duration > 0 {
		return parse(file, text, settings, duration)
	}
	return s, err
}

// GivenKeys returns a function that reports whether a file or the settings give a key, such as workload.rate, a value.
func GivenKeys(file string, text []byte, settings []casefile.Setting) (func(key string) bool, error) {
	_, source, err := decode(file, text, settings)
	return (&checker{lines: source.Lines}).given, err
}

// decode returns the defaults with the values of a file, unchecked.
func decode(file string, text []byte, settings []casefile.Setting) (spec.Scenario, casefile.Source, error) {
	s := spec.Defaults()
	s.Recovery.Members.Duration = 0
	s.Workload.Groups, s.Explore.Groups = allGroups[int](), allGroups[[]int]()
	options := casefile.Options{Settings: layerAgentSettings(settings), TakesKey: s.FaultTopology().TakesKey}
	source, err := options.Read(file, text, &s)
	return s, source, err
}

// parse is ParseWith with a fault phase of at least minDuration.
func parse(file string, text []byte, settings []casefile.Setting, minDuration time.Duration) (*spec.Scenario, error) {
	s, source, err := decode(file, text, settings)
	if err != nil {
		return nil, err
	}
	lines := source.Lines
	err = cmp.Or(resolveGroups(file, "workload", s.Workload.Groups, lines),
		resolveGroups(file, "explore", s.Explore.Groups, lines))
	if err != nil {
		return nil, err
	}
	for _, g := range workload.Groups() {
		s.Workload.Groups = s.Workload.Groups.With(g.Key, s.Workload.Groups[g.Key])
		s.Explore.Groups = s.Explore.Groups.With(g.Key, s.Explore.Groups[g.Key])
	}
	if minDuration > 0 {
		s.Duration.Duration = max(s.Duration.Duration, minDuration)
	}
	s.Schedule.Kind = strings.ToLower(s.Schedule.Kind)
	lowerNodes(s.Faults)
	for _, b := range s.Branches {
		lowerNodes(b.Faults)
	}
	c := checker{file: file, lines: lines, scenario: &s}
	c.readZeros()
	s.Ambiguous = ambiguousNumbers(s, source.Numbers)
	c.readConfig()
	if !c.given("checks.lag") {
		s.Checks.Lag.Duration = spec.DefaultLag(s.Agent.RaftMultiplier)
	}
	s.Recovery.Members.Duration = cmp.Or(s.Recovery.Members.Duration, spec.DefaultMembers(s.Topology))
	isPlain := !s.Storm && !s.IsStepwise()
	if isPlain && len(settings) == 0 && IsBuiltIn(file, text) {
		s.Checks.Progress = cmp.Or(s.Checks.Progress, spec.Holds)
	}
	if s.Name == "" {
		s.Name = strings.TrimSuffix(filepath.Base(file), filepath.Ext(file))
	}
	c.check()
	c.limitsOfMembers()
	if c.err != nil {
		return nil, c.err
	}
	return &s, nil
}

// lowerNodes converts the node names in faults to lower case, since all nodes of a scenario have lower-case names.
func lowerNodes(faults []spec.Fault) {
	for i := range faults {
		for _, node := range []*string{&faults[i].Target, &faults[i].With, &faults[i].To, &faults[i].Of} {
			*node = strings.ToLower(*node)
		}
		faults[i].Groups = nemesis.Groups(strings.ToLower(string(faults[i].Groups)))
	}
}

// Write is the inverse of Parse. It returns the text of a scenario file, which starts with the comment and omits
// default values.
func Write(s spec.Scenario, comment string) []byte {
	defaults := spec.Defaults()
	if s.Config != nil {
		defaults.Agent.RaftMultiplier = s.Config.RaftMultiplier
		if s.Config.MultiplierRepeated {
			defaults.Agent.RaftMultiplier = 0 // so that the key is written
		}
	}
	defaults.Checks.Lag.Duration = spec.DefaultLag(s.Agent.RaftMultiplier)
	defaults.Recovery.Members.Duration = spec.DefaultMembers(s.Topology)
	s.Workload.Groups, s.Explore.Groups = withFileKeys(s.Workload.Groups), withFileKeys(s.Explore.Groups)
	return casefile.Write(s, defaults, comment)
}
