package casefile

import (
	"fmt"
	"strings"
)

// DidYouMean returns the end of an error message that suggests the nearest known word, in any
// letter case. It returns "" if there is no near one.
func DidYouMean(word string, known []string) string {
	best, distance := "", 3
	for _, k := range known {
		if len(word)-len(k) >= distance {
			continue // too long to be a misspelling
		}
		if d := edits(strings.ToLower(word), strings.ToLower(k)); d < distance {
			best, distance = k, d
		}
	}
	if best == "" {
		return ""
	}
	return fmt.Sprintf("; did you mean %q?", best)
}

// edits returns the Levenshtein distance.
func edits(a, b string) int {
	row := make([]int, len(b)+1)
	for j := range row {
		row[j] = j
	}
	for i := range len(a) {
		diagonal := row[0]
		row[0] = i + 1
		for j := range len(b) {
			cost := diagonal
			if a[i] != b[j] {
				cost = 1 + min(diagonal, row[j], row[j+1])
			}
			diagonal = row[j+1]
			row[j+1] = cost
		}
	}
	return row[len(b)]
}
