package casefile

import (
	"fmt"
	"strings"

	"tribune/impl/text"
)

// DidYouMean returns the end of an error message that suggests the nearest known word, in any
// letter case. It returns "" if there is no near one.
func DidYouMean(word string, known []string) string {
	best, distance := "", 3
	for _, k := range known {
		if len(word)-len(k) >= distance {
			continue // too long to be a misspelling
		}
		if d := text.Distance(strings.ToLower(word), strings.ToLower(k)); d < distance {
			best, distance = k, d
		}
	}
	if best == "" {
		return ""
	}
	return fmt.Sprintf("; did you mean %q?", best)
}
