package ui

import (
	"cmp"
	"slices"
	"strings"
	"unicode/utf8"

	"tribune/impl/api"
	"tribune/impl/api/filter"
	"tribune/impl/fsm/overview"
)

// A row of a list has room for only some of its failing checks, and for a part of their output. With a search,
// it shows those that have matched.

// causeLength is about the number of bytes that a row shows of a check's output.
const causeLength = 320

// Causes returns the checks that do not pass. Those that match the search best come first; the others keep their order.
func (v *visit) Causes(checks []overview.Check) []overview.Check {
	failing := slices.DeleteFunc(slices.Clone(checks), func(c overview.Check) bool { return c.Status == api.HealthPassing })
	if len(failing) < 2 {
		return failing
	}
	if v.relevance == nil {
		v.relevance = v.relevanceToSearch()
	}
	slices.SortStableFunc(failing, func(a, b overview.Check) int {
		return cmp.Compare(v.relevance(b.HealthCheck), v.relevance(a.HealthCheck))
	})
	return failing
}

// RowCauses returns the failing check that matches the search best. The worst check comes before it if that is worse, or
// belongs to the instance's node, since a search must not hide a dead node. checks must have the worst first.
func (v *visit) RowCauses(checks []overview.Check) []overview.Check {
	causes := v.Causes(checks)
	if len(causes) == 0 {
		return nil
	}
	worst, match := checks[0], causes[0]
	if worst.Status != match.Status || worst.ServiceID != match.ServiceID {
		return []overview.Check{worst, match}
	}
	return []overview.Check{match}
}

// relevanceToSearch returns a function that counts the words of the search that a check matches. A filter counts as one word.
func (v *visit) relevanceToSearch() func(api.HealthCheck) int {
	words := v.Words()
	countWords := func(c api.HealthCheck) int { return words.Count(overview.CheckTexts(&c)...) }
	if !v.looksLikeFilter() {
		return countWords
	}
	keepChecks, checkErr := filter.By[api.HealthCheck](v.Search)
	keepInstances, instanceErr := filter.By[struct{ Checks []api.HealthCheck }](v.Search)
	return func(c api.HealthCheck) int {
		checks := []api.HealthCheck{c}
		switch {
		case checkErr == nil:
			kept, _ := keepChecks(checks) // it never fails
			return len(kept)
		case instanceErr == nil:
			kept, _ := keepInstances([]struct{ Checks []api.HealthCheck }{{checks}})
			return len(kept)
		}
		return countWords(c) // it is no filter about checks alone
	}
}

// Cause returns a check's output, shortened. A maintenance check has no output; its reason is in Notes.
func (v *visit) Cause(c overview.Check) string {
	words := v.Words()
	matches := func(text string) int { return words.Count(overview.WithPairs(text)...) }

	candidates := []string{clip(causeLength, cmp.Or(c.Output, c.Notes))}
	for _, word := range words {
		candidates = append(candidates, excerpt(c.Output, word.Text), excerpt(c.Notes, word.Text))
	}
	return slices.MaxFunc(candidates, func(a, b string) int { return cmp.Compare(matches(a), matches(b)) }) // the first such
}

// excerpt returns the part of a text around the first occurrence of a word in lower case, or "" if there is none.
func excerpt(text, word string) string {
	before, _, found := strings.Cut(strings.ToLower(text), word)
	if !found {
		return ""
	}
	runes := []rune(text) // a letter's two cases may differ in their number of bytes
	position := utf8.RuneCountInString(before)
	start := max(position-causeLength/2, 0)
	end := min(position+causeLength/2, len(runes))

	part := strings.TrimSpace(string(runes[start:end]))
	if start > 0 {
		part = "… " + part
	}
	if end < len(runes) {
		part += " …"
	}
	return part
}
