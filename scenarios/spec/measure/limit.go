package measure

import (
	"cmp"
	"fmt"
	"math"
	"strconv"
	"strings"

	"tribune/sim/casefile"
)

// A Limit is an upper bound on a measure.
type Limit struct {
	Definition
	Zone string // empty: the whole site
	Max  float64

	// Datacenter is FirstDatacenter if the key names it, as that of a measure of members may. It does not change what is bounded.
	Datacenter string
}

// Key returns the limit's key in a scenario file.
func (l Limit) Key() string { return l.Name.In(cmp.Or(l.Zone, l.Datacenter)) }

// ParseLimit parses an entry of a scenario's limits, such as "write_outage" and "30s". A key such as
// "write_outage in east" bounds the value of one zone.
func ParseLimit(key, value string) (Limit, error) {
	key = strings.Join(strings.Fields(key), " ")
	name, zone, _ := strings.Cut(key, " in ")
	d, known := Lookup(Name(strings.ReplaceAll(name, "-", "_")))
	if !known {
		var names []string
		for _, d := range Table() {
			names = append(names, string(d.Name))
		}
		return Limit{}, fmt.Errorf("%q is not one of the measures %s%s", name, strings.Join(names, ", "),
			casefile.DidYouMean(name, names))
	}
	limit := Limit{Definition: d}
	switch {
	case zone == "" || d.ByZone:
		limit.Zone = zone
	case d.OfMembers && zone == FirstDatacenter:
		limit.Datacenter = zone
	case d.OfMembers && strings.HasPrefix(zone, "dc"):
		return Limit{}, fmt.Errorf("%s is measured only in the first datacenter, %s, not in %s", d.Name, FirstDatacenter, zone)
	default:
		return Limit{}, fmt.Errorf("%s is measured only for the whole site, not in %s", d.Name, zone)
	}
	amount, valid := d.Unit.parse(value)
	if !valid {
		return Limit{}, fmt.Errorf("%s takes %s, not %q", d.Name, d.Unit.describe(), value)
	}
	limit.Max = amount
	return limit, nil
}

// describe says how amounts are written.
func (u Unit) describe() string {
	switch u {
	case Seconds:
		return "a duration with its unit, such as 300ms or 30s"
	case Fraction:
		return "a percentage such as 5%, or a number between 0 and 1"
	case BytesPerSecond:
		return "bytes a second, such as 500, 20kB/s or 1MiB/s"
	}
	return "a whole number, such as 0"
}

// parse reads an amount, and reports whether it is valid.
func (u Unit) parse(text string) (float64, bool) {
	if u == Seconds {
		d, err := casefile.ParseDuration(text)
		return d.Seconds(), err == nil && d >= 0
	}
	text = strings.ToLower(strings.Join(strings.Fields(text), ""))
	suffix := strings.TrimLeft(text, "0123456789.")
	number, err := strconv.ParseFloat(strings.TrimSuffix(text, suffix), 64)
	switch {
	case err != nil:
		return 0, false
	case u == Count:
		return number, suffix == "" && number == math.Trunc(number)
	case u == Fraction && suffix == "%":
		return number / 100, true
	case u == Fraction:
		return number, suffix == "" && number <= 1
	}
	factors := map[string]float64{"": 1, "b": 1, "kb": 1e3, "mb": 1e6, "kib": 1 << 10, "mib": 1 << 20}
	factor, known := factors[strings.TrimSuffix(suffix, "/s")]
	return number * factor, known
}
