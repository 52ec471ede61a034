package paper

import (
	"gonum.org/v1/plot"
	"gonum.org/v1/plot/vg"
	"gonum.org/v1/plot/vg/draw"
)

// legend explains the lines of a figure, below the plot in two columns.
type legend struct {
	columns [2]plot.Legend
	entries int
}

const legendPadding = 3 // points

func newLegend(style plot.Legend) *legend {
	style.Top, style.Left, style.Padding = true, true, legendPadding
	return &legend{columns: [2]plot.Legend{style, style}}
}

// add adds an entry. Entries fill the rows from left to right.
func (l *legend) add(name string, thumbnails ...plot.Thumbnailer) {
	l.columns[l.entries%2].Add(name, thumbnails...)
	l.entries++
}

// height returns the height of the legend with space below it.
func (l *legend) height() vg.Length {
	return (vg.Length((l.entries+1)/2) + .7) * (fontSize*1.1 + legendPadding)
}

func (l *legend) draw(c draw.Canvas) {
	middle := (c.Max.X - c.Min.X) / 2
	l.columns[0].Draw(draw.Crop(c, 0, -middle, 0, 0))
	l.columns[1].Draw(draw.Crop(c, middle, 0, 0, 0))
}
