package paper

import (
	"bytes"
	"fmt"
	"html"
	"image/color"
	"regexp"

	"gonum.org/v1/plot"
	"gonum.org/v1/plot/plotter"
	"gonum.org/v1/plot/text"
	"gonum.org/v1/plot/vg"
	"gonum.org/v1/plot/vg/draw"
	"gonum.org/v1/plot/vg/vgsvg"
)

// Figure is a plot in the report. It is also saved as an SVG file.
type Figure struct {
	Name, Title string
	Caption     string // what the plot shows
	X, Y        string // the axes, with units
	LogX, LogY  bool
	FromZero    bool // the X axis, which must be linear, includes 0
	// Rows, if set, names the values 0, 1, 2 and so on of the Y axis, from the top. Each Line is then
	// drawn as points with horizontal error bars, unless its Model is set. Without Low and High, the points are rings.
	Rows  []string
	Lines []Line
	// Bars draws each Line as bars in the Rows, labelled with their values. Its Y values are the indices of rows.
	Bars bool
	// Standalone makes the image legible outside the page: it has the title and the caption, each of which must fit
	// in one line, and a white background.
	Standalone bool
}

// Line is a line of a figure. Low and High are a band around it, or the ends of error bars. On a logarithmic axis, a Low
// that is not positive is drawn at the end of the axis.
type Line struct {
	Name      string
	X, Y      []float64
	Low, High []float64
	Model     bool // drawn dashed, as for a model, published values or a baseline
	Points    bool // with marks at the points
	Colour    int  // index into the palette; related lines share a colour
}

// Add appends a point with the bounds of its band or error bar.
func (l *Line) Add(x, y, low, high float64) {
	l.X = append(l.X, x)
	l.Y = append(l.Y, y)
	l.Low = append(l.Low, low)
	l.High = append(l.High, high)
}

// palette returns one of seven colours: six from Okabe and Ito's colour-blind-safe palette, and grey.
func palette(i int) color.NRGBA {
	all := []color.NRGBA{{0, 114, 178, 255}, {213, 94, 0, 255}, {0, 158, 115, 255}, {204, 121, 167, 255},
		{86, 180, 233, 255}, {230, 159, 0, 255}, {90, 90, 90, 255}}
	return all[i%len(all)]
}

// fontSize is the size of all text in figures, in points.
const fontSize = 10

// SVG draws the figure.
func (f Figure) SVG() ([]byte, error) {
	p := plot.New()
	p.X.Label.Text, p.Y.Label.Text = f.X, f.Y
	for _, a := range []*plot.Axis{&p.X, &p.Y} {
		a.Padding = vg.Points(4)
	}
	for _, t := range []*text.Style{&p.X.Label.TextStyle, &p.Y.Label.TextStyle, &p.X.Tick.Label, &p.Y.Tick.Label,
		&p.Legend.TextStyle} {
		t.Font.Variant = "Sans"
		t.Font.Size = vg.Points(fontSize)
	}
	grid := plotter.NewGrid()
	grid.Vertical.Color, grid.Horizontal.Color = color.Gray{225}, color.Gray{225}
	if f.Bars {
		grid.Horizontal.Color = nil // it would strike through the labels
	}
	p.Add(grid)
	leg := newLegend(p.Legend)
	f.Lines = f.clippedLines()
	for i, l := range f.Lines {
		if f.Bars {
			f.addBars(p, leg, i)
			continue
		}
		add := addLine
		if len(f.Rows) > 0 && !l.Model {
			add = addPoints
		}
		if err := add(p, leg, l); err != nil {
			return nil, err
		}
	}
	if len(f.Rows) > 0 && f.LogX {
		p.X.Min, p.X.Max = min(p.X.Min, .5), max(p.X.Max, 2)
	}
	if f.FromZero {
		p.X.Min = min(p.X.Min, 0)
	}
	for a, log := range map[*plot.Axis]bool{&p.X: f.LogX, &p.Y: f.LogY} {
		if log {
			roundLogAxis(a)
		} else {
			roundAxis(a)
		}
	}
	height := 8 * vg.Centimeter
	if len(f.Rows) > 0 {
		f.nameRows(p)
		height = vg.Length(len(f.Rows)+2) * rowHeight
	}
	if f.Bars {
		height = f.barsHeight()
	}
	const width, margin = 17 * vg.Centimeter, 5 * vg.Millimeter
	canvas := vgsvg.New(width, f.headingHeight()+height+leg.height())
	if f.Standalone {
		f.drawHeading(draw.New(canvas), p.Legend.TextStyle)
	}
	area := draw.Crop(draw.New(canvas), 0, -margin, 0, -margin/2-f.headingHeight())
	drawPlot(p, draw.Crop(area, 0, 0, leg.height(), 0))
	leg.draw(draw.Crop(area, 2*margin, 0, 0, -height))
	var b bytes.Buffer
	if _, err := canvas.WriteTo(&b); err != nil {
		return nil, err
	}
	// Liberation Sans may not be installed. Arial has the same widths.
	const family = "font-family:Liberation Sans"
	image := bytes.ReplaceAll(b.Bytes(), []byte(family), []byte(family+",Arial,Helvetica,sans-serif"))
	return fixTextWidths(image, p.Legend.TextStyle), nil
}

// textContent matches an SVG text element from the end of its start tag.
var textContent = regexp.MustCompile(`>([^<>]+)</text>`)

// fixTextWidths gives each text the width for which the figure was laid out. Otherwise labels overprint in a browser
// that has only wider fonts.
func fixTextWidths(image []byte, style text.Style) []byte {
	return textContent.ReplaceAllFunc(image, func(match []byte) []byte {
		content := html.UnescapeString(string(textContent.FindSubmatch(match)[1]))
		return fmt.Appendf(nil, ` textLength="%.1f" lengthAdjust="spacingAndGlyphs"%s`, style.Width(content).Points(), match)
	})
}

// addLine adds a line to a plot and to its legend.
func addLine(p *plot.Plot, leg *legend, l Line) error {
	colour := palette(l.Colour)
	if len(l.Low) > 0 {
		var outline plotter.XYs
		for i, x := range l.X {
			outline = append(outline, plotter.XY{X: x, Y: l.Low[i]})
		}
		for i := len(l.X) - 1; i >= 0; i-- {
			outline = append(outline, plotter.XY{X: l.X[i], Y: l.High[i]})
		}
		band, err := plotter.NewPolygon(outline)
		if err != nil {
			return err
		}
		band.Color = color.NRGBA{colour.R, colour.G, colour.B, 45}
		band.LineStyle.Width = 0
		p.Add(band)
	}
	var points plotter.XYs
	for i, x := range l.X {
		points = append(points, plotter.XY{X: x, Y: l.Y[i]})
	}
	line, err := plotter.NewLine(points)
	if err != nil {
		return err
	}
	line.Color, line.Width = colour, vg.Points(1.6)
	if l.Model {
		line.Dashes = []vg.Length{vg.Points(5), vg.Points(3)}
	}
	p.Add(line)
	if !l.Points {
		leg.add(l.Name, line)
		return nil
	}
	marks, err := plotter.NewScatter(points)
	if err != nil {
		return err
	}
	marks.GlyphStyle = draw.GlyphStyle{Color: colour, Radius: vg.Points(2.4), Shape: draw.CircleGlyph{}}
	p.Add(marks)
	leg.add(l.Name, line, marks)
	return nil
}
