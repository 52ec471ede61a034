package coverage

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
)

// A Package holds the total and covered statement counts of one package in a profile.
type Package struct {
	Path                string
	Statements, Covered int
}

// Summarize returns the packages of a profile from [Collector.Profile], sorted by path.
func Summarize(profile []byte) ([]Package, error) {
	byPath := map[string]Package{}
	for line := range strings.Lines(string(profile)) {
		if strings.HasPrefix(line, "mode: ") {
			continue
		}
		file, block, _ := strings.Cut(line, ":")
		var span string
		var statements, count int
		if _, err := fmt.Sscan(block, &span, &statements, &count); err != nil {
			return nil, fmt.Errorf("parse coverage profile: line %q: %w", line, err)
		}
		p := byPath[path.Dir(file)]
		p.Path = path.Dir(file)
		p.Statements += statements
		if count > 0 {
			p.Covered += statements
		}
		byPath[p.Path] = p
	}
	return slices.SortedFunc(maps.Values(byPath), func(a, b Package) int { return strings.Compare(a.Path, b.Path) }), nil
}
