package shrink

import (
	"fmt"
	"reflect"
	"slices"
	"time"
)

// List collects smaller cases of one case for Options.Candidates. Add the largest reduction first.
type List[C any] struct {
	// From is the case to reduce.
	From C
	// Seed returns a pointer to a case's seed.
	Seed func(*C) *uint64
	// Seeds is the number of seeds with which each added case is listed; 0 lists it with its own seed only. In a
	// large case even an unrelated change can hide a failure, so a big reduction is worth trying with several seeds.
	Seeds int
	// Valid reports whether a changed case can run, and may repair it first; nil: every case can run.
	Valid func(*C) bool

	// All holds the candidates that were added, in order.
	All []Candidate[C]
}

// Add adds a changed copy of the case, if it is valid. The change must not write to slices and maps that the copy
// shares with the original.
func (l *List[C]) Add(what string, change func(*C)) {
	c := l.From
	change(&c)
	if l.Valid != nil && !l.Valid(&c) {
		return
	}
	for i, seed := range Seeds(*l.Seed(&c), max(l.Seeds, 1)) {
		text := what
		if i > 0 {
			text = fmt.Sprintf("%s, with seed %d", what, seed)
		}
		*l.Seed(&c) = seed
		l.All = append(l.All, Candidate[C]{Case: c, What: text})
	}
}

// Seeds returns max(n, 1) distinct seeds: first, and then the lowest other seeds from 1 on.
func Seeds(first uint64, n int) []uint64 {
	all := []uint64{first}
	for seed := uint64(1); len(all) < n; seed++ {
		if seed != first {
			all = append(all, seed)
		}
	}
	return all
}

// Shorter returns a quarter, a half, three quarters and nine tenths of d, rounded to seconds. It omits duplicates,
// and values that are below minimum or not below d.
func Shorter(d, minimum time.Duration) []time.Duration {
	var all []time.Duration
	for _, length := range []time.Duration{d / 4, d / 2, d * 3 / 4, d * 9 / 10} {
		if length = length.Round(time.Second); length >= minimum && length < d {
			all = append(all, length)
		}
	}
	return slices.Compact(all)
}

// Shorter adds a case for each [Shorter] duration of the fault phase.
func (l *List[C]) Shorter(minimum time.Duration, field func(*C) *time.Duration) {
	for _, length := range Shorter(*field(&l.From), minimum) {
		l.Add(fmt.Sprintf("faults for %v", length), func(c *C) { *field(c) = length })
	}
}

// Halves adds a case with half of a number, and a case with the number reduced by 1. It omits values below minimum.
func (l *List[C]) Halves(what string, minimum int, field func(*C) *int) {
	l.Fewer(what, minimum, *field(&l.From), func(c *C, n int) { *field(c) = n })
}

// Fewer is like Halves for a number n that is changed through a setter.
func (l *List[C]) Fewer(what string, minimum, n int, set func(c *C, n int)) {
	for _, fewer := range slices.Compact([]int{n / 2, n - 1}) {
		if fewer >= minimum && fewer < n {
			l.Add(fmt.Sprintf("%s reduced to %d", what, fewer), func(c *C) { set(c, fewer) })
		}
	}
}

// Part is a part of a case that has a default.
type Part[C any] struct {
	What string       // a description of the default: "the default network"
	Of   func(*C) any // a pointer to the part
}

// Defaults resets parts to their defaults: it adds a case for each part that differs from its default.
func (l *List[C]) Defaults(defaults C, parts []Part[C]) {
	for _, part := range parts {
		value := reflect.ValueOf(part.Of(&l.From)).Elem()
		def := reflect.ValueOf(part.Of(&defaults)).Elem()
		if !reflect.DeepEqual(value.Interface(), def.Interface()) {
			l.Add(part.What, func(c *C) { reflect.ValueOf(part.Of(c)).Elem().Set(def) })
		}
	}
}
