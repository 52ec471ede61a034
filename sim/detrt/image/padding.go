package image

import (
	"cmp"
	"slices"
)

const (
	// maxAlignment is the largest alignment that the linker gives to a variable by its size.
	maxAlignment = 32
	// maxDescents is the number of variables that may be smaller than the one before them in a section that is sorted by size.
	// A section is a few runs, each sorted by itself, such as the variables of the FIPS module and all others.
	maxDescents = 8
)

// splitPadding divides the unnamed ranges to which nothing points into the padding after shared variables, and the rest.
// Each switch between processes would otherwise compare hundreds of such gaps. symbols are sorted by address.
//
// The linker sorts by size, so no variable lies in a gap that is smaller than the variable before it. That order is
// checked, for the section and for the gap's neighbors. If a linker orders otherwise, the gaps stay per-process, which only
// costs time.
func splitPadding(unreached, sections []addrRange, symbols []symbol) (padding []symbol, rest []addrRange) {
	sorted := slices.DeleteFunc(slices.Clone(sections), func(r addrRange) bool { return !isSortedBySize(r, symbols) })
	for _, gap := range unreached {
		inSorted := slices.ContainsFunc(sorted, func(r addrRange) bool { return r.from <= gap.from && gap.to < r.to })
		if inSorted && isSharedPadding(gap, symbols) {
			padding = append(padding, symbol{addr: gap.from, size: gap.to - gap.from})
		} else {
			rest = append(rest, gap)
		}
	}
	return padding, rest
}

// firstAt returns the index of the first symbol at or after an address.
func firstAt(symbols []symbol, addr uintptr) int {
	i, _ := slices.BinarySearchFunc(symbols, addr, func(s symbol, addr uintptr) int { return cmp.Compare(s.addr, addr) })
	return i
}

func isSortedBySize(section addrRange, symbols []symbol) bool {
	symbols = symbols[firstAt(symbols, section.from):firstAt(symbols, section.to)]
	descents := 0
	for i := 1; i < len(symbols); i++ {
		if symbols[i].size < symbols[i-1].size {
			descents++
		}
	}
	return descents <= maxDescents
}

// isSharedPadding reports whether a gap follows a shared variable, and only aligns the next named one.
func isSharedPadding(gap addrRange, symbols []symbol) bool {
	i := firstAt(symbols, gap.to)
	if i == 0 || i == len(symbols) {
		return false
	}
	before, after := symbols[i-1], symbols[i]
	fillsGap := before.addr+before.size == gap.from && after.addr == gap.to
	fitsNoVariable := gap.to-gap.from < min(maxAlignment, before.size) && before.size <= after.size
	return !before.perProcess && fillsGap && fitsNoVariable
}
