package mutate

import (
	"slices"
	"strings"
	"testing"

	"tribune/sim/detrt/overlay"
)

const combineSource = `package p

const limit = 3

func (c *counter) add(_ string, values ...int) (sum int, err error) {
	first()
	for _, v := range values {
		switch {
		case v > limit:
			large(v)
		default:
			sum += v
		}
	}
	last()
	return sum, nil
}
`

func combine(t *testing.T, old, new string) (text string, leftOut []int) {
	t.Helper()
	patches, leftOut, err := Combine([][]overlay.Patch{{{File: "p/p.go", Old: old, New: new}}},
		func(string) (string, error) { return combineSource, nil })
	if err != nil {
		t.Fatalf("Combine(%q to %q): %v", old, new, err)
	}
	return patches[len(patches)-1].New, leftOut
}

func TestCombineCountsBeforeTheChange(t *testing.T) {
	for _, c := range []struct{ old, new, counted string }{
		{"first()", "other()", "first()"},
		{"large(v)", "large(-v)", "large(v)"},
		{"v > limit", "v >= limit", "switch {"},
		{"\t\t\tsum += v\n", "", "switch {"},
		{"\tlast()\n", "\tmore()\n\tlast()\n", "last()"},
		{"large(v)\n\t\tdefault:\n\t\t\tsum += v", "small(v)\n\t\tdefault:\n\t\t\tsum -= v", "switch {"},
		// The new loop runs even if the old one has no iteration.
		{"\t\tswitch {", "\t}\n\tfor v := range 3 {\n\t\tswitch {", "for _, v"},
	} {
		text, _ := combine(t, c.old, c.new)
		if _, after, _ := strings.Cut(text, "Reach(0);"); !strings.HasPrefix(after, c.counted) {
			t.Errorf("Combine(%q to %q) =\n%s\nwant the counter before %q", c.old, c.new, text, c.counted)
		}
	}
}

func TestCombineCallsACopy(t *testing.T) {
	text, _ := combine(t, "package p\n\nconst limit = 3\n\nfunc (c *counter) add(_ string, values ...int) (sum int, err error) {\n\tfirst()",
		"package p\nimport \"os\"\nconst limit = 3\nvar code int\n"+
			"func (c *counter) add(_ string, values ...int) (sum int, err error) {\n\tos.Exit(code)")
	for _, want := range []string{
		`; import "os"`, "\nvar code int\n", "}(c, values...) };",
		"if _mutant.Selected(0) { return func(c *counter, values ...int) (sum int, err error){\n\tos.Exit(code)",
	} {
		if !strings.Contains(text, want) {
			t.Errorf("Combine() =\n%s\nwant it to contain %q", text, want)
		}
	}
}

func TestCombineLeavesOutOtherChanges(t *testing.T) {
	for _, c := range [][2]string{{"limit = 3", "limit = 4"}, {"...int", "...uint"}, {"", "package p"}} {
		if _, leftOut := combine(t, c[0], c[1]); !slices.Equal(leftOut, []int{0}) {
			t.Errorf("Combine(%q to %q) left out %v, want [0]", c[0], c[1], leftOut)
		}
	}
}
