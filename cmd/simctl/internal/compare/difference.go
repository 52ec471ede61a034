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

// A verdict says how a variant compares with the base.
type verdict string

const (
	noEvidence verdict = ""
	better     verdict = "better"
	worse      verdict = "worse"
)

func (d difference) verdict() verdict {
	switch {
	case !d.significant():
		return noEvidence
	case d.lower > d.higher: // for each measure, less is better
		return better
	}
	return worse
}
