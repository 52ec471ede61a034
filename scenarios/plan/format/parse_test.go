package format_test

import (
	"reflect"
	"strings"
	"testing"

	"tribune/scenarios/plan/draw"
	"tribune/scenarios/plan/explain"
	"tribune/scenarios/plan/format"
)

// TestErrorsNameTheExpectedValue checks that a message says what would be valid.
func TestErrorsNameTheExpectedValue(t *testing.T) {
	for text, want := range map[string]string{
		"storm: perhaps\n": `x.yaml:1: storm takes true or false, not "perhaps"`,
		"faults: partition\n": `x.yaml:1: faults takes a list, such as [{kind: kill, at: 10s, for: 5s, target: random}], ` +
			`not "partition"`,
		"faults:\n  - partition\n": `x.yaml:2: an entry of faults takes keys and values, such as {kind: kill, at: 10s, ` +
			`for: 5s, target: random}, not "partition"`,
		"topology:\n  - servers\n": "x.yaml:2: topology takes keys and values, " +
			"such as {servers: 5, clients: 5}, not a list",
		"faults: [{kind: loss, rate: some}]\n": `x.yaml:1: rate takes a probability such as 0.1 or 10%, ` +
			`or for clock-drift a factor such as 1.1, +10% or 200ppm, not "some"`,
		"faults: [{kind: kill, target: s1, for: 0s}]\n": `x.yaml:1: for takes a positive duration with a unit, ` +
			`such as 300ms, 10s or 5m, not "0s"`,
		"faults: [{kind: kill, target: here, on: elected, times: 0}]\n": `x.yaml:1: times takes a positive whole number, ` +
			`such as 3, not "0"`,
		"explore: {servers: 5}\n": `x.yaml:1: explore.servers takes a list, such as [3, 7], not "5"`,
		"disk: {rate: 5%}\n": `x.yaml:1: the key "rate" does not belong here, but in workload or faults or ` +
			`branches.faults or explore (valid here: sync, write)`,
		"- a\n": "x.yaml:1: a file takes keys and values, " +
			"such as {name: partition, duration: 60s, limits: {write_outage: 30s}}, not a list",
		"duration: 1000h\n":          "x.yaml:1: duration: 1000h0m0s is more than 720h0m0s",
		"recovery: {leader: 0s}\n":   "x.yaml:1: recovery.leader: 0s is not a positive duration, such as 10s",
		"network:\n  latency: -1s\n": "x.yaml:2: network.latency: -1s is not a positive duration, such as 10s",
		"clocks: {skew: 2000000h}\n": "x.yaml:1: clocks.skew: 2000000h0m0s is not " +
			"between 0s and 100 years; it is the maximum offset of a clock, in either direction",
		"workload: {rate: 50%}\n":  `x.yaml:1: workload.rate takes a number, such as 0.5, not "50%"`,
		"workload: {rate: .nan}\n": `x.yaml:1: workload.rate takes a number, such as 0.5, not ".nan"`,
		"faults: [{kind: partition, target: holder, with: s1}]\n": "x.yaml:1: target: \"holder\" is not allowed; " +
			"an end of a link must be one of random, here, peer, s1, s2, s3, s4, s5, leader, follower",
	} {
		if _, err := format.Parse("x.yaml", []byte(text)); err == nil || err.Error() != want {
			t.Errorf("Parse(%q) =\n%v\nwant\n%s", text, err, want)
		}
	}
}

// TestEquivalentSpellings checks that some variants of letter case, spacing, quotation marks and value notation
// give the same scenario.
func TestEquivalentSpellings(t *testing.T) {
	const clean = "storm: true\nnetwork: {loss: 0.05}\nfaults: [{kind: kill, target: s1, for: 5s}]\nexplore: " +
		"{targets: [leader]}\n"
	want, err := format.Parse("x.yaml", []byte(clean))
	if err != nil {
		t.Fatal(err)
	}
	for _, text := range []string{
		"\ufeffSTORM: Yes\r\nNetwork: {LOSS: 5%}\r\nfaults: [{Kind: Kill, target: S1, For: 5 s}]\r\nexplore: " +
			"{targets: [Leader]}\r\n",
		"storm: on\nnetwork: {loss: “5%”}\nfaults: [{kind:\u00a0‘kill’, target:\u00a0s1, for:\u00a05s}]\nexplore: " +
			"{targets: [leader]}\n",
	} {
		got, err := format.Parse("x.yaml", []byte(text))
		if err != nil {
			t.Errorf("Parse(%q) failed: %v", text, err)
		} else if !reflect.DeepEqual(got, want) {
			t.Errorf("Parse(%q) =\n%s\nwant\n%s", text, format.Write(*got, ""), format.Write(*want, ""))
		}
	}
}

// FuzzParse checks that any bytes lead to a scenario with a plan, or to an error of one line.
// Go's fuzzing engine itself reports an input that takes ten seconds.
func FuzzParse(f *testing.F) {
	for _, seed := range []string{
		"faults: [{kind: partition, shape: ring}, {kind: kill, target: random, every: 1ms, jitter: 5s}]\n",
		"storm: yes\nexplore: {targets: [link], kinds: [partition]}\n", "faults: &a\n  - {kind: loss, rate: 5%, " +
			"target: s1, to: random}\n",
		"topology: {servers: 1}\nfaults: [{kind: flap, target: random, with: random, by: 1s, period: 2s}]\n",
		"clocks: {skew: 876000h}\n",
	} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		s, err := format.Parse("x.yaml", text)
		if err == nil {
			explain.Plan(draw.Plan(*s, 1))
		} else if !strings.HasPrefix(err.Error(), "x.yaml:") || strings.Contains(err.Error(), "\n") {
			t.Errorf("Parse(%q) = %q, want one line that names the file", text, err)
		}
	})
}
