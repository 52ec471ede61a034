package harness_test

import (
	"testing"

	"tribune/harness"
	"tribune/internal/testenv"
)

func TestLongFirstStartIsCrashed(t *testing.T) {
	testenv.Long(t)
	const exclude = "add to the Search: Bounds: harness.Bounds{Exclude: []harness.Hazard{harness.FirstStarts, harness.Bursts}}"
	t.Chdir(t.TempDir())
	o := harness.Search{Last: 11, Bounds: harness.Bounds{Exclude: []harness.Hazard{harness.Bursts}}}
	checkText(t, "Test() of a correct shelf", testShelf(t, "none", o, false), "first starts: ")
	checkText(t, "Test() with the flaw", testShelf(t, "labels in place", o, true), "the label is damaged", "create /shelf/label", exclude)

	o.Bounds.Exclude = append(o.Bounds.Exclude, harness.FirstStarts)
	checkText(t, "Test() with the Exclude", testShelf(t, "labels in place", o, false), "is skipped", "!first starts: ")
}
