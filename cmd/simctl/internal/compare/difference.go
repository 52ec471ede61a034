package compare

// A difference is the result of a sign test, which compares two variants seed by seed.
//
// Runs of one seed share their faults, so the samples are not independent, as benchstat's U test would assume. And
// the order of two values is often certain although one is a lower bound, whereas the size of their difference is not.
type difference struct {
	pairs         int // seeds for which both variants have a value
	higher, lower int // pairs in which the other value is certainly above or below that of the base
}

func differenceOf(base, other sample) difference {
	bySeed := map[uint64]observation{}
	for _, o := range base {
		bySeed[o.seed] = o
	}
	var d difference
	for _, o := range other {
		b, ok := bySeed[o.seed]
		if !ok {
			continue
		}
		d.pairs++
		switch {
		case o.Amount > b.upper():
			d.higher++
		case o.upper() < b.Amount:
			d.lower++
		}
	}
	return d
}

// p returns the probability that equal variants give a result at least as uneven.
func (d difference) p() float64 { return twoTailed(min(d.higher, d.lower), d.higher+d.lower) }

func (d difference) significant() bool { return d.p() <= level }

// change returns the relative change of the median. It reports false if that would mislead: if the medians are of
// different seeds, are lower bounds, or do not differ in the direction of most seeds.
func (d difference) change(base, other sample) (float64, bool) {
	if d.pairs != len(base) || d.pairs != len(other) {
		return 0, false
	}
	from, to := base.median(), other.median()
	if from.AtLeast || to.AtLeast || from.Amount == 0 {
		return 0, false
	}
	change := to.Amount/from.Amount - 1
	return change, change*float64(d.higher-d.lower) > 0
}
