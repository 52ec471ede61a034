package measure

import (
	"math"
	"strconv"
)

// A Unit is the unit of an amount.
type Unit string

// The units.
const (
	Seconds        Unit = "seconds"
	Count          Unit = "count"
	Fraction       Unit = "fraction"
	BytesPerSecond Unit = "bytes/s"
)

// Format returns an amount for display, such as "12.1 s", "4.2 ms" or "7 %".
func (u Unit) Format(amount float64) string {
	size := math.Abs(amount)
	switch u {
	case Seconds:
		if size > 0 && size < 0.9995 { // more is rounded to a second
			return rounded(amount*1e3) + " ms"
		}
		return rounded(amount) + " s"
	case Fraction:
		return rounded(amount*100) + " %"
	case BytesPerSecond:
		if size >= 1e6 {
			return rounded(amount/1e6) + " MB/s"
		}
		if size >= 1e3 {
			return rounded(amount/1e3) + " kB/s"
		}
		return rounded(amount) + " B/s"
	}
	return rounded(amount)
}

// rounded formats x with three significant digits, or as a whole number if that has more.
func rounded(x float64) string {
	if math.Abs(x) >= 100 {
		return strconv.FormatFloat(x, 'f', 0, 64)
	}
	return strconv.FormatFloat(x, 'g', 3, 64)
}
