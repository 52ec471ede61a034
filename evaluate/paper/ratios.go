package paper

import (
	"gonum.org/v1/plot"
	"gonum.org/v1/plot/plotter"
	"gonum.org/v1/plot/vg"
	"gonum.org/v1/plot/vg/draw"
)

// rowHeight is the height of a row in a figure with named rows.
const rowHeight = 8 * vg.Millimeter

// nameRows sets the Y axis of a figure with named rows.
func (f Figure) nameRows(p *plot.Plot) {
	var ticks plot.ConstantTicks
	for i, name := range f.Rows {
		ticks = append(ticks, plot.Tick{Value: float64(i), Label: name})
	}
	p.Y.Tick.Marker = ticks
	p.Y.Scale = plot.InvertedScale{Normalizer: plot.LinearScale{}}
	p.Y.Min, p.Y.Max = -.6, float64(len(f.Rows))-.4
}

// intervals are points with horizontal error bars.
type intervals struct {
	plotter.XYs
	plotter.XErrors
}

// addPoints adds l to p as points with horizontal error bars, for a figure with named rows.
func addPoints(p *plot.Plot, leg *legend, l Line) error {
	if len(l.Low) == 0 {
		return addRings(p, leg, l)
	}
	var points intervals
	for i, x := range l.X {
		points.XYs = append(points.XYs, plotter.XY{X: x, Y: l.Y[i]})
		points.XErrors = append(points.XErrors, struct{ Low, High float64 }{x - l.Low[i], l.High[i] - x})
	}
	bars, err := plotter.NewXErrorBars(points)
	if err != nil {
		return err
	}
	bars.Color, bars.Width, bars.CapWidth = palette(l.Colour), vg.Points(1.4), vg.Points(5)
	marks, err := plotter.NewScatter(points.XYs)
	if err != nil {
		return err
	}
	marks.GlyphStyle = draw.GlyphStyle{Color: palette(l.Colour), Radius: vg.Points(3.2), Shape: draw.CircleGlyph{}}
	p.Add(bars, marks)
	leg.add(l.Name, marks)
	return nil
}

// addRings adds l to p as rings, which can be told apart where they overlap.
func addRings(p *plot.Plot, leg *legend, l Line) error {
	var points plotter.XYs
	for i, x := range l.X {
		points = append(points, plotter.XY{X: x, Y: l.Y[i]})
	}
	marks, err := plotter.NewScatter(points)
	if err != nil {
		return err
	}
	marks.GlyphStyle = draw.GlyphStyle{Color: palette(l.Colour), Radius: vg.Points(2.4), Shape: draw.RingGlyph{}}
	p.Add(marks)
	leg.add(l.Name, marks)
	return nil
}
