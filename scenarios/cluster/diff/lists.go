package diff

import (
	"fmt"
	"slices"
	"strings"
)

// Lists describes how two lists differ, without the items that both have, or returns "" if they are equal:
//
//	web:80 and 2 more only on the agent, web:81 only in the catalog
func Lists(a []string, whereA string, b []string, whereB string) string {
	if slices.Equal(a, b) {
		return ""
	}
	if parts := slices.Concat(surplus(a, b, whereA), surplus(b, a, whereB)); len(parts) > 0 {
		return strings.Join(parts, ", ")
	}
	i := 0
	for a[i] == b[i] {
		i++
	}
	return fmt.Sprintf("position %d has %s %s and %s %s", i+1, a[i], whereA, b[i], whereB)
}

// surplus returns one phrase for the items that list has more often than other, or nil if there are none.
func surplus(list, other []string, where string) []string {
	rest := slices.Clone(list)
	for _, item := range other {
		if i := slices.Index(rest, item); i >= 0 {
			rest = slices.Delete(rest, i, i+1)
		}
	}
	if len(rest) == 0 {
		return nil
	}
	text := rest[0]
	if slices.Contains(other, text) {
		text = "another " + text
	}
	if len(rest) > 1 {
		text += fmt.Sprintf(" and %d more", len(rest)-1)
	}
	return []string{text + " only " + where}
}
