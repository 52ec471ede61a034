package paper

import (
	"image/color"

	"gonum.org/v1/plot/text"
	"gonum.org/v1/plot/vg"
	"gonum.org/v1/plot/vg/draw"
)

const (
	headingLine   = 1.5 * fontSize // points
	headingIndent = 4 * vg.Millimeter
)

// headingHeight returns the height of the title and the caption within the image.
func (f Figure) headingHeight() vg.Length {
	if !f.Standalone {
		return 0
	}
	return 2.5 * headingLine
}

// drawHeading fills the image with white, since it may be shown on a dark page, and draws the title and the caption.
func (f Figure) drawHeading(c draw.Canvas, style text.Style) {
	c.SetColor(color.White)
	c.Fill(c.Rectangle.Path())
	style.Color = color.Black
	at := vg.Point{X: c.Min.X + headingIndent, Y: c.Max.Y - headingLine}
	c.FillText(style, at, f.Title)
	at.Y -= headingLine
	style.Color = color.Gray{90}
	c.FillText(style, at, f.Caption)
}
