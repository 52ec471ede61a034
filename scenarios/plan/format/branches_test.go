package format_test

import (
	"reflect"
	"testing"

	"tribune/scenarios/plan/format"
)

func invalidBranches() []invalidCase {
	return []invalidCase{
		{"a branch without a time", "branches:\n  - {seed: 1}\n", "x.yaml:2: a branch needs at"},
		{"two branches at the same time", "branches:\n  - {at: 2s}\n  - {at: 2s}\n",
			"x.yaml:3: at: 2s is not after the previous"},
		{"a branch that extends the fault phase", "branches:\n  - {at: 50s, for: 11s}\n",
			"x.yaml:2: for: 11s after 50s is beyond"},
		{"faults after the fault phase",
			"branches:\n  - {at: 5s, for: 1s}\n  - {at: 6s, faults: [{kind: kill}]}\n",
			"x.yaml:3: at: the fault phase has ended at 6s"},
		{"an invalid fault of a branch", "branches:\n  - at: 5s\n    faults:\n      - {kind: kill, target: s9}\n",
			`x.yaml:4: target: there is no server "s9"`},
		{"faults in a branch of a storm", "storm: true\nbranches:\n  - {at: 5s, faults: [{kind: kill}]}\n",
			"x.yaml:3: faults: a storm generates its nodes"},
	}
}

func TestBranchesRoundTrip(t *testing.T) {
	const text = `name: x
branches:
  - {at: 1.000000001s, seed: 18446744073709551615}
  - {at: 14s, for: 5s, replace: true, faults: [{kind: kill, at: 20ms, target: S1}, {kind: pause, target: here, on: elected}]}
`
	want, err := format.Parse("x.yaml", []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	written := format.Write(*want, "")
	got, err := format.Parse("x.yaml", written)
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("Parse(%q) = %+v, %v; want %+v", written, got, err, want)
	}
}
