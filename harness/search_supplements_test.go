package harness_test

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"tribune/harness"
	"tribune/internal/testenv"
)

// runWritten runs a case of a system, whose other keys are given in YAML.
func runWritten(t *testing.T, system, keys string) harness.Result {
	t.Helper()
	file := filepath.Join(t.TempDir(), "case.yaml")
	writeCase(t, file, system, keys)
	c, err := harness.Load(file)
	if err != nil {
		t.Fatal(err)
	}
	r, err := systems().Run(t.Context(), c)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// searchNumber searches the cases of one number, and returns the finding and the log.
func searchNumber(t *testing.T, system string, number uint64) (f *harness.Finding, log string) {
	t.Helper()
	var b strings.Builder
	logf := func(format string, args ...any) { fmt.Fprintf(&b, format+"\n", args...) }
	f, err := systems().Find(t.Context(), system, harness.Search{First: number, Last: number, Shrink: -1, Logf: logf})
	if err != nil {
		t.Fatal(err)
	}
	return f, b.String()
}

func TestLongSupplementsFindTheirBugs(t *testing.T) {
	testenv.Long(t)
	for _, test := range []struct {
		system        string
		first, period uint64 // of the supplement
		want          []string
	}{
		{relayName("gives up on names"), 11, 25, []string{"nothing works", "cannot resolve the name of b", "harness.MissingNames"}},
		{relayName("never resets its backoff"), 17, 100, []string{"nothing works", "harness.ManyOutages", "!harness.LongRuns"}},
		{shelfName("stores cut bodies"), 18, 20, []string{"not linearizable", "in the middle of a segment", "harness.CutStreams"}},
		{shelfName("repeats a sync"), 19, 20, []string{"not linearizable", "syncs of a fail with probability 0.300"}},
		{"tray-reuses-receipts", 22, 20, []string{"lost message", "harness.SlowConsumers"}},
	} {
		const attempts = 12 // one finds its bug in at least half of the seeds
		var f *harness.Finding
		for i := uint64(0); i < attempts && f == nil; i++ {
			f, _ = searchNumber(t, test.system, test.first+i*test.period)
		}
		checkText(t, "Find() of "+test.system, fmt.Sprint(f), test.want...)
	}
}

func TestLongCorrectProgramsSurviveSupplements(t *testing.T) {
	testenv.Long(t)
	for _, test := range []struct {
		system string
		number uint64
		want   string
	}{
		{relayName("none"), 11, "no-name"},
		{relayName("none"), 18, "cut-stream"},
		{relayName("waits until stable"), 17, "!warning"},
		{relayName("leaks goroutines"), 17, "warning: goroutines may leak"},
		{shelfName("none"), 19, "disk-error"},
		{"tray", 22, "nothing is wrong"},
	} {
		f, log := searchNumber(t, test.system, test.number)
		if f != nil {
			t.Errorf("Find(%s) of case %d = %v, want no finding", test.system, test.number, f)
		}
		checkText(t, "the log of Find() of "+test.system, log, test.want)
	}
}

func TestTruncationLosesData(t *testing.T) {
	f, _ := findInShelf(t, "trusts its files", harness.Search{Last: 20, Shrink: -1})
	checkText(t, "Find()", fmt.Sprint(f), "not linearizable", "starts again with a truncated file")
}

func TestSlowConsumersNeedReceive(t *testing.T) {
	_, err := systems().Run(t.Context(), harness.Case{System: shelfName("none"), SlowConsumers: true})
	checkText(t, "the error of Run()", fmt.Sprint(err), "slow_consumers needs a Queue with Receive")
}

func TestProgramWithoutFilesGetsNoFaultsOfTheDisk(t *testing.T) {
	var b strings.Builder
	logf := func(format string, args ...any) { fmt.Fprintf(&b, format+"\n", args...) }
	for system, want := range map[string][]string{
		relayName("default faults"): {"has written no file", "disk-full, disk-slow, disk-stall, disk-error"},
		shelfName("default faults"): {"!has written no file"},
	} {
		b.Reset()
		if _, err := systems().Find(t.Context(), system, harness.Search{Last: 2, Shrink: -1, Logf: logf}); err != nil {
			t.Fatal(err)
		}
		checkText(t, "the log of Find() of "+system, b.String(), want...)
	}
}
