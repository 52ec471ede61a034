package ui

import "slices"

// A change is what saving a form does to a part of the stored version. Its text is shown, and is a CSS class.
type change string

const (
	keeps   change = ""
	adds    change = "adds"
	removes change = "removes"
)

// An edit is a line of a diff.
type edit struct {
	change change
	text   string
}

// diffLines returns a shortest list of edits that turns a into b, or false if that has more than maxChanges changes.
//
// It is the algorithm of Myers, "An O(ND) Difference Algorithm and Its Variations". A point (x, y) stands for having
// consumed a[:x] and b[:y], and lies on the diagonal x-y. The memory for the search grows only with the square of
// the number of changes, whereas a table of all pairs of lines could take gigabytes.
func diffLines(a, b []string, maxChanges int) ([]edit, bool) {
	// furthest[d][i] is the largest x that a path with d changes reaches, if i of them are removals.
	var furthest [][]int
	for d := 0; d <= maxChanges; d++ {
		furthest = append(furthest, make([]int, d+1))
		for i := range d + 1 {
			x, _ := lastChange(furthest, d, i)
			y := x - i + (d - i)
			for x < len(a) && y < len(b) && a[x] == b[y] {
				x++
				y++
			}
			furthest[d][i] = x
			if x == len(a) && y == len(b) {
				return traceBack(a, b, furthest, i), true
			}
		}
	}
	return nil, false
}

// lastChange returns the last change on the best path with d changes and i removals, and x just after it.
func lastChange(furthest [][]int, d, i int) (x int, c change) {
	switch {
	case d == 0:
		return 0, keeps
	case i == 0 || i < d && furthest[d-1][i-1] < furthest[d-1][i]:
		return furthest[d-1][i], adds
	}
	return furthest[d-1][i-1] + 1, removes
}

// traceBack returns the edits on the path that diffLines has found, which has i removals.
func traceBack(a, b []string, furthest [][]int, i int) []edit {
	edits := make([]edit, 0, len(b)+i)
	for d := len(furthest) - 1; d >= 0; d-- {
		x, c := lastChange(furthest, d, i)
		for _, line := range slices.Backward(a[x:furthest[d][i]]) {
			edits = append(edits, edit{keeps, line})
		}
		switch c {
		case adds:
			y := x - i + (d - i)
			edits = append(edits, edit{adds, b[y-1]})
		case removes:
			edits = append(edits, edit{removes, a[x-1]})
			i--
		}
	}
	slices.Reverse(edits)
	return edits
}
