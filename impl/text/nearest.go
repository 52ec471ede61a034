package text

import (
	"fmt"
	"strings"
)

// DidYouMean suggests the known word nearest to a misspelled one, as the end of an error message;
// empty if none is near. It ignores case.
func DidYouMean(word string, known []string) string {
	if best := nearest(word, known); best != "" {
		return fmt.Sprintf(" (did you mean %q?)", best)
	}
	return ""
}

// nearest returns the known word nearest to a misspelled one; empty if none has enough letters in common.
func nearest(word string, known []string) string {
	best := ""
	least := min(2+len(word)/4, len(word))
	for _, k := range known {
		if len(word)-len(k) >= least {
			continue // the distance is at least that, and costly to compute for a long word
		}
		if d := Distance(strings.ToLower(word), strings.ToLower(k)); d < least {
			best, least = k, d
		}
	}
	return best
}

// Distance returns the number of letters to insert, delete, replace or swap with their neighbour to
// turn a into b (optimal string alignment distance).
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
			replaced := rows[i-1][j-1]
			if a[i-1] != b[j-1] {
				replaced++
			}
			rows[i][j] = min(replaced, rows[i-1][j]+1, rows[i][j-1]+1)
			if i > 1 && j > 1 && a[i-1] == b[j-2] && a[i-2] == b[j-1] {
				rows[i][j] = min(rows[i][j], rows[i-2][j-2]+1)
			}
		}
	}
	return rows[len(a)][len(b)]
}
