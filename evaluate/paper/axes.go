package paper

import (
	"math"
	"slices"
	"strconv"

	"gonum.org/v1/plot"
	"gonum.org/v1/plot/vg"
	"gonum.org/v1/plot/vg/draw"
)

// drawPlot draws a plot with the Y axis' label beside the middle of the axis. gonum/plot reserves space above a
// logarithmic axis for the label, since it confuses the middle of the value range with the middle of the axis.
func drawPlot(p *plot.Plot, c draw.Canvas) {
	style, label := p.Y.Label.TextStyle, p.Y.Label.Text
	p.Y.Label.Text = ""
	height := style.Height(label)
	right := draw.Crop(c, height+p.Y.Label.Padding, 0, 0, 0)
	p.Draw(right)
	style.Rotation += math.Pi / 2
	data := p.DataCanvas(right)
	c.FillText(style, vg.Point{X: c.Min.X + height - style.FontExtents().Descent, Y: data.Center().Y}, label)
}

// multipliers returns the numbers by which a power of ten is multiplied to give a round tick interval.
func multipliers() []float64 { return []float64{1, 2, 5, 10} }

// maxIntervals is the largest number of tick intervals that the data of a linear axis may span. Extending the axis
// to round values can add one.
const maxIntervals = 7

// roundAxis extends an axis to round values and puts its ticks there.
func roundAxis(a *plot.Axis) {
	if a.Max <= a.Min {
		a.Max = a.Min + 1
	}
	power := math.Pow(10, math.Floor(math.Log10((a.Max-a.Min)/maxIntervals)))
	step := power * multipliers()[slices.IndexFunc(multipliers(), func(m float64) bool {
		return (a.Max-a.Min)/(m*power) <= maxIntervals
	})]
	const epsilon = 1e-6 // fraction of a step that is tolerated as rounding error
	first, last := math.Floor(a.Min/step+epsilon), math.Ceil(a.Max/step-epsilon)
	a.Min, a.Max = first*step, last*step
	digits := decimals(step)
	var ticks plot.ConstantTicks
	for i := first; i <= last; i++ {
		ticks = append(ticks, plot.Tick{Value: i * step, Label: strconv.FormatFloat(i*step, 'f', digits, 64)})
	}
	a.Tick.Marker = ticks
}

// decimals returns the number of decimal places needed to print x, which is 1, 2 or 5 times a power of ten.
func decimals(x float64) int { return max(0, int(-math.Floor(math.Log10(x)+1e-6))) }

// clippedLines returns the lines with lower bounds that the axis can show. A logarithmic axis has no place for a bound
// at or below zero. It becomes a power of ten well below all other values, where the axis then begins.
func (f Figure) clippedLines() []Line {
	logarithmic := f.LogY
	if len(f.Rows) > 0 {
		logarithmic = f.LogX
	}
	if !logarithmic {
		return f.Lines
	}
	floor := math.Pow(10, math.Floor(math.Log10(f.leastPositive()/2)))
	lines := slices.Clone(f.Lines)
	for i := range lines {
		lows := slices.Clone(lines[i].Low)
		for k, low := range lows {
			if low <= 0 {
				lows[k] = floor
			}
		}
		lines[i].Low = lows
	}
	return lines
}

// leastPositive returns the least positive number among the values and their lower bounds.
func (f Figure) leastPositive() float64 {
	least := math.Inf(1)
	for _, l := range f.Lines {
		values := l.Y
		if len(f.Rows) > 0 {
			values = l.X
		}
		for _, v := range slices.Concat(values, l.Low) {
			if v > 0 {
				least = min(least, v)
			}
		}
	}
	return least
}

// labelledDecades is the span of the data, in powers of ten, below which a logarithmic axis labels all its ticks.
// Otherwise it labels only the powers of ten.
const labelledDecades = 2.5

// roundLogAxis is like roundAxis for a logarithmic axis: ticks are at 1, 2 and 5 times the powers of ten.
func roundLogAxis(a *plot.Axis) {
	a.Scale = plot.LogScale{}
	const epsilon = 1e-6
	var ticks plot.ConstantTicks
	for power := math.Pow(10, math.Floor(math.Log10(a.Min)+epsilon)); ; power *= 10 {
		for i, m := range multipliers()[:3] {
			tick := plot.Tick{Value: m * power}
			if i == 0 || math.Log10(a.Max/a.Min) < labelledDecades {
				tick.Label = strconv.FormatFloat(tick.Value, 'f', decimals(tick.Value), 64)
			}
			if tick.Value <= a.Min*(1+epsilon) {
				ticks = ticks[:0] // start the axis at the last tick that is not above the minimum
			}
			if ticks = append(ticks, tick); tick.Value >= a.Max*(1-epsilon) && len(ticks) > 1 {
				a.Min, a.Max = ticks[0].Value, tick.Value
				a.Tick.Marker = ticks
				return
			}
		}
	}
}
