package compare

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

func TestFailedChecksComeFirst(t *testing.T) {
	columns := []Column{column("a", "9 9 9 9 9 9"), column("b", "9 9 9 9 9 9"), column("c", "1 1 1 1 1 1")}
	columns[0].Runs[0].Failed = []string{"leaks"}
	columns[2].Runs[1].Failed = []string{"linearizable"}
	columns[2].Runs[2].Failed = []string{"linearizable", "durable"}
	c, _ := New(columns)
	remarks := []string{"WARNING b: a gap", "FAILED c: 2 of 6 runs\nits command"}
	dir := t.TempDir()
	if err := c.Write(dir, "", remarks); err != nil {
		t.Fatal(err)
	}
	page, err := os.ReadFile(filepath.Join(dir, "index.html"))
	if err != nil {
		t.Fatal(err)
	}
	withoutTags := regexp.MustCompile(`<[^>]*>`).ReplaceAllString(string(page), " ")
	for name, output := range map[string]string{"Text()": c.Text(remarks, 100), "index.html": withoutTags} {
		rest := strings.Join(strings.Fields(output), " ")
		for _, want := range []string{
			"FAILED c: 2 of 6 runs its command With b", "a FAILS leaks in 1 of 6 seeds", "With c",
			"c FAILS linearizable in 2 of 6 seeds and durable in 1 of 6 seeds", "detection is better",
			"WARNING b: a gap", "failed runs 1 of 6 0 of 6 2 of 6",
		} {
			var found bool
			if _, rest, found = strings.Cut(rest, want); !found {
				t.Fatalf("%s lacks %q, or has it too early:\n%.3000s", name, want, output)
			}
		}
	}
}

func TestHeadlineSaysWhyReleasesAreNotOK(t *testing.T) {
	unpaired := Trial{Earlier: column("a", "- - -"), Current: column("b", "1 1 1"), FirstSeeds: []uint64{1, 2, 3}}
	failed := runTrial("a", always(1, 1))
	failed.Failures = []string{"durable in 1 of 3 seeds"}
	for _, interrupted := range []bool{false, true} {
		for want, trial := range map[string]Trial{"1 could not be compared": unpaired, "fails a check in 1": failed} {
			r := NewReleases("v1", []Trial{trial}, nil)
			r.Interrupted = interrupted
			if got := r.headline(); !strings.Contains(got, want) {
				t.Errorf("headline() with Interrupted = %t is %q, want %q in it", interrupted, got, want)
			}
		}
	}
}
