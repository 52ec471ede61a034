package harness_test

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"tribune/harness"
	"tribune/internal/testenv"
)

// A recorder is a test that records its output, and does not fail its parent.
type recorder struct {
	testing.TB
	failed bool
	output strings.Builder
}

func (r *recorder) Logf(format string, args ...any) { fmt.Fprintf(&r.output, format+"\n", args...) }
func (r *recorder) Fatal(args ...any)               { r.Error(args...) }

func (r *recorder) Error(args ...any) {
	r.failed = true
	fmt.Fprintln(&r.output, args...)
}

// testShelf calls Test for a shelf, checks whether it fails, and returns its output.
func testShelf(t *testing.T, flaw string, o harness.Search, wantFailure bool) string {
	t.Helper()
	r := &recorder{TB: t}
	systems().Test(r, shelfName(flaw), o)
	if r.failed != wantFailure {
		t.Errorf("Test(%s) fails: %t, want %t; it printed:\n%s", flaw, r.failed, wantFailure, &r.output)
	}
	return r.output.String()
}

// blindSearch has one cheap case, and leaves the work to the saved ones.
func blindSearch() harness.Search {
	const length = 30 * time.Second // enough for a slow start
	bounds := harness.Bounds{Duration: [2]time.Duration{length, length}, Every: [2]time.Duration{time.Second, time.Second}}
	bounds.Faults, bounds.Exclude = [2]int{0, 1}, harness.Hazards()
	return harness.Search{Last: 1, Shrink: -1, Bounds: bounds}
}

func savedFiles() []string {
	files, _ := filepath.Glob("testdata/harness/*") // the pattern is valid
	return files
}

// afterRemoval is the shrunk case of the flaw "removes first".
const afterRemoval = `clients: 1, duration: 3s, faults: [{kind: kill, at: 2s, for: 10ms, target: here, on: file-remove-after, file: "*"}]`

func TestFindingBecomesARegressionTest(t *testing.T) {
	t.Chdir(t.TempDir())
	output := testShelf(t, "syncs nothing", harness.Search{Shrink: -1}, true)
	files := savedFiles()
	if len(files) != 1 {
		t.Fatalf("after Test(), the saved cases are %q, want one", files)
	}
	checkText(t, "Test()", output, "commit the file "+files[0], "-harness.case "+files[0])

	output = testShelf(t, "syncs nothing", blindSearch(), true)
	checkText(t, "the next Test()", output, "the saved case "+files[0]+" fails", "not linearizable", "!set Disk.Ordered")
	if again := savedFiles(); len(again) != 1 {
		t.Errorf("after the next Test(), the saved cases are %q, want only %s", again, files[0])
	}
}

func TestSavedCaseCatchesAWrongMend(t *testing.T) {
	t.Chdir(t.TempDir())
	writeCase(t, "testdata/harness/old.yaml", shelfName("writes in place"), afterRemoval)
	output := testShelf(t, "writes in place", blindSearch(), true)
	checkText(t, "Test()", output, "found in a variation of the saved case testdata/harness/old.yaml", "testdata/harness/old-varied.yaml")
}

func TestSavedCasesThatMustPass(t *testing.T) {
	for _, test := range []struct{ name, flaw, keys, wantLog string }{
		{"the mend has removed the trigger", "none", afterRemoval, "fault 1 was not injected"},
		{"the search excludes its load", "panics at the start", "duration: 2s, once: 1", "is skipped"},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			writeCase(t, "testdata/harness/old.YML", shelfName(test.flaw), test.keys)
			r := &recorder{TB: t}
			systems().Test(r, shelfName(test.flaw), blindSearch())
			checkText(t, "Test()", r.output.String(), test.wantLog, "!old.YML fails")
		})
	}
}

func TestLongSavedCaseMayBeShorterThanTheStart(t *testing.T) {
	testenv.Long(t)
	t.Chdir(t.TempDir())
	writeCase(t, "testdata/harness/old.yaml", shelfName("starts slowly"), "clients: 1, duration: 2s")
	checkText(t, "Test()", testShelf(t, "starts slowly", blindSearch(), false), "old.yaml and 15 variations pass")
}

// Any run of this program fails if it is short enough, but only one with a kill shows its bug.
func TestLongShrunkCaseOfASlowStartKeepsItsBug(t *testing.T) {
	testenv.Long(t)
	t.Chdir(t.TempDir())
	const flaw = "starts slowly once"
	checkText(t, "Test()", testShelf(t, flaw, harness.Search{}, true), "kind: kill", "!no fault is needed")
	checkText(t, "the next Test()", testShelf(t, flaw, blindSearch(), true), "the saved case")
}

func TestShortCaseHidesNoLaterProblem(t *testing.T) {
	t.Chdir(t.TempDir())
	writeCase(t, "testdata/harness/old.yaml", shelfName("panics once it starts"), "clients: 1, every: 1s, duration: 2s")
	output := testShelf(t, "panics once it starts", blindSearch(), true)
	checkText(t, "Test()", output, "old.yaml fails: a node panics", "no settings", "duration: 30s")
}

func TestFaultySavedCaseIsAnError(t *testing.T) {
	for want, file := range map[string][2]string{
		`there is no system "renamed"`: {"renamed", "duration: 2s"},
		`unknown key "duraton"`:        {shelfName("none"), "duraton: 2s"},
	} {
		t.Chdir(t.TempDir())
		writeCase(t, "testdata/harness/old.yaml", file[0], file[1])
		checkText(t, "Test()", testShelf(t, "none", blindSearch(), true), "testdata/harness/old.yaml", want, "or delete it")
	}
}

func TestWhichSearchesSaveWhere(t *testing.T) {
	name := shelfName("panics at the start")
	o := harness.Search{Last: 1, Shrink: -1}
	elsewhere := harness.Search{Last: 1, Shrink: -1, Folder: "found"}
	for _, test := range []struct {
		name   string
		search func(testing.TB)
		want   string // the directory; "" for none
	}{
		{"Find", func(t testing.TB) { _, _ = systems().Find(t.Context(), name, o) }, ""},
		{"TestAll", func(t testing.TB) { systems().TestAll(t, name, o) }, "testdata/harness"},
		{"Test with a Folder", func(t testing.TB) { systems().Test(t, name, elsewhere) }, "found"},
	} {
		t.Chdir(t.TempDir())
		test.search(&recorder{TB: t})
		for _, dir := range []string{"testdata/harness", "found"} {
			if entries, _ := os.ReadDir(dir); (len(entries) == 1) != (dir == test.want) {
				t.Errorf("after %s, %s has %d files; want one only in %q", test.name, dir, len(entries), test.want)
			}
		}
	}
}

func TestFindingThatCannotBeSavedIsPrinted(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.WriteFile("testdata", nil, 0o600); err != nil {
		t.Fatal(err)
	}
	output := testShelf(t, "panics at the start", harness.Search{Shrink: -1}, true)
	checkText(t, "Test()", output, "cannot save the case", "no settings", "save it as the file")
}

// setFlag sets a flag of the test binary until the test ends.
func setFlag(t *testing.T, name, value string) {
	t.Helper()
	old := flag.Lookup(name).Value.String()
	t.Cleanup(func() { _ = flag.Set(name, old) }) // it had that value
	if err := flag.Set(name, value); err != nil {
		t.Fatal(err)
	}
}

func TestSearchWithATime(t *testing.T) {
	_, log := findInShelf(t, "none", harness.Search{First: 3, Time: time.Nanosecond})
	checkText(t, "Find() with a Time", log, "1 case in a search of 1ns", "harness.Search{First: 3, Last: 3}")

	setFlag(t, "harness.time", "1ns")
	o := blindSearch()
	_, log = findInShelf(t, "reads once", o) // it has no faults, and so passes whichever case the clock chooses
	if laterCase := regexp.MustCompile(`First: \d+001, Last: \d+001}`); !laterCase.MatchString(log) {
		t.Errorf("Find() with -harness.time logged:\n%s\nwant a match of %v", log, laterCase)
	}

	setFlag(t, "harness.time", "1000h")
	setFlag(t, "test.timeout", "999h")
	_, err := systems().Find(t.Context(), shelfName("none"), o)
	checkText(t, "Find() with a time beyond -timeout", fmt.Sprint(err), "add -timeout 0")
}

func TestTimeoutNamesBothRemedies(t *testing.T) {
	setFlag(t, "test.timeout", "1ns")
	_, err := systems().Find(t.Context(), shelfName("none"), harness.Search{})
	checkText(t, "Find() after the -timeout", fmt.Sprint(err), "raise that", "-harness.time", "!deadline exceeded")
}
