package text

import (
	"fmt"
	"strings"
)

// DidYouMean returns a suffix for an error message that suggests the known word closest to a
// misspelled one, or "" if none is close. It ignores case.
func DidYouMean(word string, known []string) string {
	if best := nearest(word, known); best != "" {
		return fmt.Sprintf(" (did you mean %q?)", best)
	}
	return ""
}

// nearest returns the known word nearest to a misspelled one, or "" if none is close enough.
func nearest(word string, known []string) string {
	best := ""
	bound := min(2+len(word)/4, len(word))
	for _, k := range known {
		if len(word)-len(k) >= bound {
			continue // the length difference alone reaches the bound; skip the costly Distance
		}
		if d := Distance(strings.ToLower(word), strings.ToLower(k)); d < bound {
			best, bound = k, d
		}
	}
	return best
}

// Distance returns the optimal string alignment distance: the fewest insertions, deletions and substitutions of a
// byte, and swaps of adjacent bytes, that turn a into b without editing any substring twice.
func Distance(a, b string) int {
	rows := make([][]int, len(a)+1)
	for i := range rows {
		rows[i] = make([]int, len(b)+1)
		rows[i][0] = i
	}
	for j := range rows[0] {
		rows[0][j] = j
	}
	for i := 1; i <= len(a); i++ {
		for j := 1; j <= len(b); j++ {
			substitution := rows[i-1][j-1]
			if a[i-1] != b[j-1] {
				substitution++
			}
			rows[i][j] = min(substitution, rows[i-1][j]+1, rows[i][j-1]+1)
			if i > 1 && j > 1 && a[i-1] == b[j-2] && a[i-2] == b[j-1] {
				rows[i][j] = min(rows[i][j], rows[i-2][j-2]+1)
			}
		}
	}
	return rows[len(a)][len(b)]
}
