package features

import (
	"fmt"
	"regexp"
	"strings"
)

// Markdown returns the table as in docs/scenario-reference.md. It omits the features without a restriction, and the
// audits and limits, whose own tables say what they need.
func (t Table) Markdown() string {
	var b strings.Builder
	b.WriteString("| feature | needs | cannot be combined with | generation |\n|---|---|---|---|\n")
	for _, f := range t {
		hasOwnTable := strings.HasPrefix(f.Name, "workload.audits: ") || strings.HasPrefix(f.Name, "limits.")
		if hasOwnTable || len(f.needs)+len(f.excludes) == 0 && f.search == 0 {
			continue
		}
		var needs, excluded []string
		for _, n := range f.needs {
			needs = append(needs, n.words)
		}
		for _, e := range f.excludes {
			var names []string
			for _, name := range e.names {
				names = append(names, markup(name))
			}
			excluded = append(excluded, fmt.Sprintf("%s (%s)", strings.Join(names, ", "), e.why))
		}
		row := fmt.Sprintf("| %s | %s | %s | %s |\n", markup(f.Name), strings.Join(needs, "; "),
			strings.Join(excluded, "; "), f.search.words())
		b.WriteString(strings.ReplaceAll(row, "  ", " "))
	}
	return b.String()
}

// markup sets a name as code if it is a key, with or without a value.
func markup(name string) string {
	if regexp.MustCompile(`^[a-z_.-]+(: [a-z]+)?$`).MatchString(name) {
		return "`" + name + "`"
	}
	return name
}

func (s search) words() string {
	var words []string
	switch {
	case s&addsNoFaults != 0:
		words = append(words, "exact")
	case s&keepsFaults != 0:
		words = append(words, "fixed")
	}
	if s&noVariation != 0 {
		words = append(words, "no variation")
	}
	return strings.Join(words, ", ")
}
