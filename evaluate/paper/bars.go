package paper

import (
	"image/color"
	"strconv"

	"gonum.org/v1/plot"
	"gonum.org/v1/plot/vg"
	"gonum.org/v1/plot/vg/draw"
)

const (
	barHeight    = fontSize + 2 // points; room for the bar's label
	labelPadding = 4            // points between a bar and its label
)

// barsHeight returns the height of a plot of bars. Each row has room for a name of two lines.
func (f Figure) barsHeight() vg.Length {
	const axis = 2 * rowHeight
	row := max(len(f.Lines), 2)*barHeight + barHeight
	return vg.Length(len(f.Rows)*row) + axis
}

// barSeries draws a Line as horizontal bars, each labelled with its value. Unlike plotter.BarChart, it may skip rows.
type barSeries struct {
	Line
	offset vg.Length // from the middle of a row, upwards
}

// addBars adds line i to a plot and to its legend. Within a row, the bars are in the order of the lines.
func (f Figure) addBars(p *plot.Plot, leg *legend, i int) {
	middle := vg.Length(len(f.Lines)-1) / 2
	series := barSeries{Line: f.Lines[i], offset: (middle - vg.Length(i)) * barHeight}
	p.Add(series)
	leg.add(series.Name, series)
}

// end returns the value at which bar i ends, including its error bar.
func (b barSeries) end(i int) float64 {
	if len(b.High) == 0 {
		return b.X[i]
	}
	return b.High[i]
}

// DataRange implements plot.DataRanger. The rows determine the range of Y.
func (b barSeries) DataRange() (xMin, xMax, yMin, yMax float64) {
	const withLabel = 1.1
	for i := range b.X {
		xMax = max(xMax, b.end(i)*withLabel)
	}
	return 0, xMax, 0, 0
}

// Plot implements plot.Plotter.
func (b barSeries) Plot(c draw.Canvas, p *plot.Plot) {
	toX, toY := p.Transforms(&c)
	bar := draw.LineStyle{Color: palette(b.Colour), Width: barHeight - 1}
	errorBar := draw.LineStyle{Color: color.Black, Width: 1}
	label := p.Y.Tick.Label
	label.XAlign = draw.XLeft
	for i, value := range b.X {
		y := toY(b.Y[i]) + b.offset
		c.StrokeLine2(bar, toX(0), y, toX(value), y)
		if len(b.Low) > 0 {
			c.StrokeLine2(errorBar, toX(b.Low[i]), y, toX(b.High[i]), y)
		}
		at := vg.Point{X: toX(b.end(i)) + labelPadding, Y: y + label.FontExtents().Descent}
		c.FillText(label, at, barLabel(value))
	}
}

// Thumbnail implements plot.Thumbnailer.
func (b barSeries) Thumbnail(c *draw.Canvas) {
	c.SetColor(palette(b.Colour))
	c.Fill(c.Rectangle.Path())
}

func barLabel(value float64) string {
	if value < 10 {
		return strconv.FormatFloat(value, 'f', 1, 64)
	}
	return strconv.FormatFloat(value, 'f', 0, 64)
}
