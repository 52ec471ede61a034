package compare

import "tribune/internal/signtest"

// leastEffect is the share of the larger of two values up to which their difference is negligible.
const leastEffect = 0.05

// A difference is the result of a sign test, which compares two variants seed by seed.
//
// Runs of one seed share their faults, so the samples are not independent, as benchstat's U test would assume. And
// the order of two values is often certain although one is a lower bound, whereas the size of their difference is not.
type difference struct {
	pairs         int // seeds for which both variants have a value, after the same faults
	higher, lower int // pairs in which the other value is certainly above or below that of the base
	unordered     int // pairs whose order a lower bound leaves open

	muchHigher, muchLower int       // those of them that differ by more than a margin
	gaps                  []float64 // for each of those, the other value minus that of the base
}

// A margin is what two values must differ by to differ much: both a share of the larger one, and an amount.
type margin struct{ share, amount float64 }

func (m margin) separates(low, high float64) bool { return high-low > max(m.share*high, m.amount) }

func differenceOf(base, other sample) difference {
	return differenceBy(margin{share: leastEffect}, base, other)
}

func differenceBy(m margin, base, other sample) difference {
	bySeed := base.partners(other)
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
			if m.separates(b.Amount, o.Amount) {
				d.muchHigher++
				d.gaps = append(d.gaps, o.Amount-b.Amount)
			}
		case o.upper() < b.Amount:
			d.lower++
			if m.separates(o.Amount, b.Amount) {
				d.muchLower++
				d.gaps = append(d.gaps, o.Amount-b.Amount)
			}
		case o.AtLeast || b.AtLeast:
			d.unordered++
		}
	}
	return d
}

// p returns the probability that equal variants give a result at least as uneven.
func (d difference) p() float64 { return signtest.P(d.higher, d.lower) }

func (d difference) significant() bool { return d.p() <= level }

// A verdict says how a variant compares with the base.
type verdict string

const (
	noEvidence verdict = ""
	better     verdict = "better"
	worse      verdict = "worse"
)

// verdict requires a significant difference, which is not negligible in most of the pairs that show it.
func (d difference) verdict() verdict {
	switch {
	case !d.significant():
		return noEvidence
	case d.lower > d.higher && d.muchLower > d.lower/2: // for each measure, less is better
		return better
	case d.higher > d.lower && d.muchHigher > d.higher/2:
		return worse
	}
	return noEvidence
}
