package main

import (
	"iter"
	"slices"
	"sort"
)

// ranges is a set of numbers, as sorted and disjoint intervals that include both ends.
type ranges [][2]uint64

// push adds a number that is higher than all in the set.
func (r *ranges) push(n uint64) {
	if last := len(*r) - 1; last >= 0 && (*r)[last][1] == n-1 {
		(*r)[last][1] = n
		return
	}
	*r = append(*r, [2]uint64{n, n})
}

// remove removes a number and reports whether it was in the set.
func (r *ranges) remove(n uint64) bool {
	i := sort.Search(len(*r), func(i int) bool { return (*r)[i][1] >= n })
	if i == len(*r) || (*r)[i][0] > n {
		return false
	}
	var rest ranges
	if first := (*r)[i][0]; first < n {
		rest = append(rest, [2]uint64{first, n - 1})
	}
	if last := (*r)[i][1]; n < last {
		rest = append(rest, [2]uint64{n + 1, last})
	}
	*r = slices.Replace(*r, i, i+1, rest...)
	return true
}

func (r ranges) size() (n uint64) {
	for _, pair := range r {
		n += pair[1] - pair[0] + 1
	}
	return n
}

func (r ranges) all() iter.Seq[uint64] {
	return func(yield func(uint64) bool) {
		for _, pair := range r {
			for n := pair[0]; n <= pair[1]; n++ {
				if !yield(n) {
					return
				}
			}
		}
	}
}
