package harness_test

import (
	"strings"
	"testing"
	"time"

	"tribune/harness"
)

func TestExitIsAProblemUnlessExplained(t *testing.T) {
	const kill = "{kind: kill, target: a, at: 2s, for: 10ms}"
	for _, test := range []struct {
		name, flaw, faults string
		want               string // the kind of the problem
	}{
		{"a start after a crash", "fails one start", kill, harness.KindExit + ": process N has left a lock"},
		{"a fault is active", "fails one start", kill + ", {kind: disk-slow, target: a, by: 1ms, at: 1s, for: 2s}", ""},
		{"a fault is over", "fails one start", kill + ", {kind: pause, target: a, at: 1s, for: 10ms}", harness.KindExit},
		{"the clock has jumped", "fails one start", kill + ", {kind: clock-jump, target: a, by: 1h, at: 1s}", ""},
		{"the disk has room", "roomy", kill, harness.KindExit},
		{"the disk has reached its capacity", "tiny", "", ""},
		{"there is another process", "pair", kill, ""},
		{"an exit in a cluster", "full pair", "", harness.KindExit + ": the index is full"},
		{"a later fault in a cluster", "full pair", "{kind: pause, target: b, at: 11s, for: 10ms}", harness.KindExit},
		{"an earlier fault in a cluster", "full pair", "{kind: pause, target: b, at: 1s, for: 10ms}", ""},
		{"the cluster may be starting", "full slow pair", "", ""},
		{"the node may stay down", "full standby", "", ""},
		{"a crash loop", "fails each restart", kill, harness.KindNothingWorks},
	} {
		r := runShelf(t, test.flaw, "clients: 1, duration: 12s, faults: ["+test.faults+"]")
		var got string
		if len(r.Problems) > 0 {
			got = r.Problems[0].Kind
		}
		if len(r.Ends) == 0 || !strings.HasPrefix(got, test.want) || (got == "") != (test.want == "") {
			t.Errorf("%s: Run() has %d exits and a problem of the kind %q, want some and %q", test.name, len(r.Ends), got, test.want)
		}
	}
}

func TestAcceptedExitsAreCounted(t *testing.T) {
	name := shelfName("fails one start")
	all := systems()
	s := all[name]
	s.Accept = []harness.Accepted{{Kind: harness.KindExit, Text: "has left a lock", Reason: "a test"}}
	all[name] = s
	r := &recorder{TB: t}
	all.Test(r, name, harness.Search{Last: 2, Folder: t.TempDir(), Bounds: harness.Bounds{Faults: [2]int{2, 2}}})
	if output := r.output.String(); r.failed || strings.Count(output, "exits with an error, such as that of a at") != 1 {
		t.Errorf("Test() fails: %t, and printed:\n%s\nwant a pass, and one line for all exits", r.failed, output)
	}
}

func TestSearchTestsTheExcuseOfAnExit(t *testing.T) {
	slowDisks := harness.Bounds{Sync: [2]time.Duration{time.Millisecond, time.Millisecond}, Faults: [2]int{1, 1}}
	o := harness.Search{Last: 1, Shrink: -1, Bounds: slowDisks}
	f, _ := findInShelf(t, "full pair", o)
	if f == nil || f.Kind != harness.KindExit+": the index is full" || f.Smallest.Problem == "" {
		t.Fatalf("Find() = %v, want the exit", f)
	}
	if c := f.Smallest.Case; len(c.Faults) > 0 || c.Sync.Duration > 0 {
		t.Errorf("Find() has the case\n%s\nwant one without faults and disk latency", f.File())
	}

	late := "clients: 1, duration: 15s, faults: [{kind: kill, target: a, at: 12s, for: 10ms}]"
	t.Chdir(t.TempDir())
	writeCase(t, "testdata/harness/late.yaml", shelfName("pair"), late)
	checkText(t, "Test() with an exit that needs its fault", testShelf(t, "pair", blindSearch(), false), "variations pass")
}
