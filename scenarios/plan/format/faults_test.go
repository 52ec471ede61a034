package format_test

import (
	"fmt"
	"math"
	"reflect"
	"slices"
	"strings"
	"testing"

	"tribune/scenarios/plan/format"
	"tribune/scenarios/spec"
)

func TestErrorsIncludeHints(t *testing.T) {
	for text, want := range map[string]string{
		"faults: [{type: kill}]":                 `unknown key "type"; did you mean "kind"? (valid here: kind, at, for, `,
		"faults: [{kind: kill, until: 5s}]":      `unknown key "until"; did you mean "for"?`,
		"faults: [{kind: kill, duration: 5s}]":   `unknown key "duration"; did you mean "for"?`,
		"faults: [{kind: kill, trigger: x}]":     `unknown key "trigger"; did you mean "on"?`,
		"faults: [{kind: crash}]":                `there is no fault "crash"; did you mean "kill" or "power"?`,
		"faults: [{kind: packet-loss}]":          `did you mean "loss"?`,
		"faults: [{kind: power_loss}]":           `did you mean "power"?`,
		"faults: [{kind: Clock Skew}]":           `did you mean "clock-jump" or "clock-drift"?`,
		"faults: [{kind: slow-disk}]":            `did you mean "disk-slow"?`,
		"faults: [{kind: network-delay}]":        `did you mean "slow-link"?`,
		"faults: [{kind: partiton}]":             `did you mean "partition"?`,
		"faults: [{rate: 200ppb}]":               `for clock-drift a factor such as 1.1, +10% or 200ppm`,
		"topology: {machines: 3}":                `unknown key "machines" (valid here: servers, agents, clients, zones)`,
		"faults: [{kind: partition}]":            `or groups such as [[a, b], [c]]`,
		"faults: [{kind: partition, groups: 2}]": `groups takes lists of nodes, such as [[a, b], [c]], not "2"`,
		"clocks: {start: tomorrow}":              `clocks.start: "tomorrow" is not a date or a time, such as 2038-01-19`,
		"clocks: {start: 1999-12-31}":            `clocks.start: 1999-12-31T00:00:00Z is not in the years 2000 to 2060`,
		"allow: {failing: [cass]}":               `did you mean "cas"?`,
		"allow: {down: [s1]}":                    `checks: {recovery: violated}`,
	} {
		if _, err := format.Parse("x.yaml", []byte(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Parse(%q) = %v, want an error with %q", text, err, want)
		}
	}
}

func TestAdviceDependsOnTheKind(t *testing.T) {
	for fault, want := range map[string]string{
		"{kind: loss, direction: out}":             `unknown key "direction"; did you mean "to"? (`,
		"{direction: out, Kind: Loss}":             `did you mean "to"? (`,
		"{<<: {kind: loss}, direction: out}":       `did you mean "to"? (`,
		"{kind: reject, direction: out}":           `did you mean "connections"? (`,
		"{kind: partition, direction: out}":        `did you mean "to" or "cuts" or "connections"? (`,
		"{kind: loss, rate: 1%, cuts: out}":        `takes no cuts; did you mean "to"?`,
		"{kind: slow-link, delay: 1s}":             `did you mean "by"? (`,
		"{kind: kill, delay: 1s}":                  `unknown key "delay" (`,
		"{kind: replace, delay: 1s}":               `unknown key "delay" (`,
		"{kind: transfer-leader, attempts: 2}":     `did you mean "retries"? (`,
		"{rate: 1mbit, kind: throttle}":            `takes no rate; did you mean "bandwidth"? (`,
		"{kind: throttle, target: s1, rate: 1000}": `needs bandwidth`,
	} {
		if _, err := format.Parse("x.yaml", []byte("faults: ["+fault+"]")); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Parse() of the fault %s = %v, want an error with %q", fault, err, want)
		}
	}
}

func TestRefusalListsOnlyKeysOfTheKind(t *testing.T) {
	for _, kind := range spec.Kinds() {
		_, err := format.Parse("x.yaml", []byte("faults: [{frobnicate: 1, kind: "+kind.Name+"}]"))
		_, list, _ := strings.Cut(fmt.Sprint(err), "(valid here: ")
		listed := strings.Split(strings.TrimSuffix(list, ")"), ", ")
		for _, key := range []string{"target", "with", "to", "rate", "by", "bandwidth", "connections", "retries"} {
			want := slices.Contains(kind.Takes, key) || slices.Contains(kind.Takes, key+"!")
			if slices.Contains(listed, key) != want {
				t.Errorf("Parse() of a %s with an unknown key = %v; want that it lists %s: %t", kind.Name, err, key, want)
			}
		}
	}
}

func TestSignedClockPercentagesAreRelative(t *testing.T) {
	for text, want := range map[string]float64{
		"faults: [{kind: clock-drift, target: s1, rate: +10%}]":  1.1,
		"faults: [{rate: -10%, kind: Clock-Drift, target: s1}]":  0.9,
		"faults: [{kind: clock-drift, target: s1, rate: 110%}]":  1.1,
		"faults: [{kind: clock-drift, target: s1, rate: +1.5}]":  1.5,
		"faults: [{kind: loss, rate: +10%}]":                     0.1,
		"faults: [{kind: clock-drift, target: s1, rate: 50ppm}]": 1.00005,
		"faults: [{kind: loss, rate: 200ppm}]":                   0.0002,
		"clocks: {rates: [-200 PPM, 200ppm]}":                    0.9998,
		"clocks: {rates: [-5%, +5%]}":                            0.95,
		"clocks: {rates: [80%, 1.25]}":                           0.8,
	} {
		s, err := format.Parse("x.yaml", []byte(text))
		if err != nil {
			t.Errorf("Parse(%q): %v", text, err)
			continue
		}
		rates := s.Clocks.Rates
		for _, f := range s.Faults {
			rates = append(rates, f.Rate)
		}
		if math.Abs(rates[0]-want) > 1e-9 {
			t.Errorf("Parse(%q): rate = %v, want %v", text, rates[0], want)
		}
	}
}

func TestPartitionGroupsAndClockStartRoundTrip(t *testing.T) {
	s, err := format.Parse("x.yaml", []byte(`
clocks: {start: 2038-01-19T03:14:00Z}
allow: {failing: [cas]}
faults:
  - {kind: partition, groups: [[S1, s2], [s3]], optional: true}
  - {kind: kill, target: follower, at: 5s}
  - {kind: partition, groups: [[leader, follower], [follower]], at: 6s}
  - {kind: transfer-leader, target: s2, with: s2, at: 7s}
`))
	if err != nil {
		t.Fatal(err)
	}
	if got := s.Faults[0].Groups; got != "s1, s2 | s3" {
		t.Errorf("groups = %q, want s1, s2 | s3", got)
	}
	if got, err := format.Parse("x.yaml", format.Write(*s, "")); err != nil || !reflect.DeepEqual(got, s) {
		t.Errorf("Parse(Write(s)) = %+v, %v; want %+v", got, err, s)
	}
}
