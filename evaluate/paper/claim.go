package paper

import (
	"fmt"
	"math"
	"slices"

	"gonum.org/v1/gonum/stat"
	"gonum.org/v1/gonum/stat/distuv"
)

// Kind identifies where the expected value of a claim comes from.
type Kind int

// The kinds of claims. They are shown and counted separately, since only the first is independent evidence.
const (
	Publication Kind = iota // a paper, or a library's documentation or tests
	Prediction              // one of this project's models
	Goal                    // what Tribune aims for
	Baseline                // an earlier measurement by this project
)

// String returns the heading for claims of this kind.
func (k Kind) String() string {
	return [...]string{"Published results", "Predictions of our models", "Goals of Tribune", "Our baselines"}[k]
}

// column returns the heading of the column of expected values for claims of this kind.
func (k Kind) column() string { return [...]string{"published", "predicted", "goal", "baseline"}[k] }

// Claim is a statement with its expected value, and the value measured here.
type Claim struct {
	Text      string // the statement
	Of        string // its subject, which distinguishes claims with the same text
	Source    string
	Published string    // the expected value, whatever the Kind
	Values    []float64 // independent measurements, usually one per seed
	Format    string    // the fmt format of a value, such as "%.2f s"; empty: "%.3f"
	// The mean must lie between Low and High. Tolerance justifies these bounds. If Low is 0 or
	// negative infinity, the range is printed as "at most High".
	Low, High float64
	Tolerance string
	// Explanation accounts for a mean outside these bounds. Shown reports whether the measurements confirm it.
	Explanation string
	Shown       bool
	Kind        Kind
}

// Name formats the statement and its subject.
func (c Claim) Name() string {
	if c.Of == "" {
		return c.Text
	}
	return c.Text + ": " + c.Of
}

// Verdict is the result of a claim.
type Verdict string

// The verdicts.
const (
	Holds     Verdict = "holds"
	Explained Verdict = "explained" // outside the accepted range, for a reason that an experiment confirms
	Differs   Verdict = "differs"
)

// Verdict compares the mean with Low and High.
func (c Claim) Verdict() Verdict {
	switch {
	case c.accepts(c.Values):
		return Holds
	case c.Explanation != "" && c.Shown:
		return Explained
	}
	return Differs
}

func (c Claim) accepts(values []float64) bool {
	mean := stat.Mean(values, nil)
	return mean >= c.Low && mean <= c.High
}

// ConfirmedBy reports whether a control experiment, which lacks the suspected cause, confirms the explanation. The control
// must be in the accepted range, or lie towards that range by more than the spread of the seeds.
func (c Claim) ConfirmedBy(control []float64) bool {
	switch {
	case c.accepts(control):
		return true
	case stat.Mean(c.Values, nil) > c.High:
		return isClearlyBelow(control, c.Values)
	}
	return isClearlyBelow(c.Values, control)
}

// isClearlyBelow reports whether all of a lie below all of b, or else their confidence intervals do.
func isClearlyBelow(a, b []float64) bool {
	const minSeeds = 3 // with three on each side, one of 20 orders separates them by chance
	if len(a) < minSeeds || len(b) < minSeeds {
		return false
	}
	_, highA := Interval(a)
	lowB, _ := Interval(b)
	return slices.Max(a) < slices.Min(b) || highA < lowB
}

// Measured formats the measured value: the mean and its confidence interval. Values that are all equal do not show how
// far the mean may be off, so they get no interval. It returns "never" if there are no values.
func (c Claim) Measured() string {
	if len(c.Values) == 0 {
		return "never"
	}
	text := c.format(stat.Mean(c.Values, nil))
	if slices.Min(c.Values) == slices.Max(c.Values) {
		return text
	}
	low, high := Interval(c.Values)
	return fmt.Sprintf("%s [%s, %s]", text, c.format(low), c.format(high))
}

// Accepted formats the range in which the mean must lie.
func (c Claim) Accepted() string {
	if c.Low == 0 || math.IsInf(c.Low, -1) {
		return "at most " + c.format(c.High)
	}
	return fmt.Sprintf("%s to %s", c.format(c.Low), c.format(c.High))
}

func (c Claim) format(x float64) string {
	if c.Format == "" {
		return fmt.Sprintf("%.3f", x)
	}
	return fmt.Sprintf(c.Format, x)
}

// Interval returns the 95 % confidence interval of the mean, from Student's t distribution. The values must be
// independent, such as one from each seed: those of one run share its pool and its faults. A single value gives no
// interval, and both bounds are that value.
func Interval(values []float64) (low, high float64) {
	mean, deviation := stat.MeanStdDev(values, nil)
	if len(values) < 2 {
		return mean, mean
	}
	n := float64(len(values))
	t := distuv.StudentsT{Sigma: 1, Nu: n - 1}.Quantile(.975)
	margin := t * stat.StdErr(deviation, n)
	return mean - margin, mean + margin
}

// Reason returns Tolerance, followed by Explanation if the verdict is Explained.
func (c Claim) Reason() string {
	if c.Verdict() == Explained {
		return c.Tolerance + ". " + c.Explanation
	}
	return c.Tolerance
}
