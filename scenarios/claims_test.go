package scenarios_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"tribune/evaluate"
	"tribune/evaluate/paper"
	"tribune/internal/testenv"
)

// knownDifference is the one claim that may differ, depending on the seeds: see docs/results/evaluation.md.
// .ci/release-check names it too.
const knownDifference = "time for an event to reach 99 %: 100 members, 25 % loss"

// TestLongClaims runs the quick version of each study of package evaluate. It can catch a library
// upgrade that makes gossip slower or coordinates less accurate.
func TestLongClaims(t *testing.T) {
	testenv.Long(t)
	for _, s := range evaluate.Studies() {
		t.Run(s.Name, func(t *testing.T) {
			seeds := []uint64{1}
			if s.Name == "dissemination" { // the error of one seed's mean is as large as the tolerance
				seeds = []uint64{1, 2, 3, 4, 5}
			}
			sections, err := evaluate.Run(t.Context(), []evaluate.Study{s}, evaluate.Options{
				Quick: true, Seeds: seeds, Parallel: 2,
			})
			if err != nil {
				t.Fatal(err)
			}
			for _, c := range sections[0].Claims {
				if c.Verdict() == paper.Differs && c.Name() != knownDifference {
					t.Errorf("claim %s (published: %s): measured %s, want %s",
						c.Name(), c.Published, c.Measured(), c.Accepted())
				}
			}
			dir := t.TempDir()
			if err := evaluate.Paper("test", sections).Write(dir); err != nil {
				t.Fatal(err)
			}
			page, err := os.ReadFile(filepath.Join(dir, "index.html"))
			plots := strings.Count(string(page), "<svg")
			if err != nil || plots != len(sections[0].Figures) || len(sections[0].Claims) == 0 {
				t.Errorf("index.html has %d plots (error %v), the study has %d claims; want %d plots and a claim",
					plots, err, len(sections[0].Claims), len(sections[0].Figures))
			}
		})
	}
}
