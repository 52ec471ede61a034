package format_test

import (
	"reflect"
	"testing"
	"time"

	"tribune/scenarios/plan/draw"
	"tribune/scenarios/plan/format"
	"tribune/scenarios/spec"
)

func load(t *testing.T, file string) spec.Scenario {
	t.Helper()
	s, err := format.Load(file)
	if err != nil {
		t.Fatal(err)
	}
	return *s
}

func loadBuiltIn(t *testing.T, file string) spec.Scenario {
	t.Helper()
	s, err := format.LoadBuiltIn(file)
	if err != nil {
		t.Fatal(err)
	}
	return *s
}

func TestWriteKeepsBaselines(t *testing.T) {
	const faults = "[{kind: loss, duplicate: 0%, at: 1s}, {kind: slow-link, target: s1, by: 0s, at: 1s}]"
	s, err := format.Parse("x.yaml", []byte("faults: "+faults+"\nbranches: [{at: 5s, seed: 1, faults: "+faults+"}]"))
	if err != nil {
		t.Fatal(err)
	}
	text := format.Write(*s, "")
	if got, err := format.Parse("x.yaml", text); err != nil || !reflect.DeepEqual(got, s) {
		t.Errorf("Parse(%q) = %+v, %v; want %+v", text, got, err, s)
	}
}

func TestWriteAndParse(t *testing.T) {
	for _, file := range format.BuiltInFiles() {
		s := loadBuiltIn(t, file)
		text := format.Write(s, "first line\n\nlast line")
		got, err := format.Parse(file, text)
		if err != nil {
			t.Fatalf("Parse() of the output of Write() failed: %v\n%s", err, text)
		}
		if !reflect.DeepEqual(*got, s) {
			t.Errorf("Parse(%q) =\n%+v\nwant\n%+v", text, *got, s)
		}
	}
	storm := loadBuiltIn(t, "storm.yaml")
	for seed := range uint64(50) {
		s := draw.Plan(storm, seed).Scenario
		s.Storm = false
		if seed%10 == 0 { // 600ms is the default lag only with raft multiplier 1; otherwise Write must not omit it
			s.Checks.Lag.Duration = 600 * time.Millisecond
			s.Agent.RaftMultiplier = 1 + int(seed/10)
		}
		text := format.Write(s, "")
		got, err := format.Parse("x.yaml", text)
		if err != nil {
			t.Fatalf("Parse() of the output of Write() failed: %v\n%s", err, text)
		}
		if !reflect.DeepEqual(*got, s) {
			t.Errorf("Parse(%q) =\n%+v\nwant\n%+v", text, *got, s)
		}
	}
}
