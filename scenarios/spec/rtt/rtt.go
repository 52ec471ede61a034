// Package rtt reads the round-trip times between the zones of a scenario: from a spreadsheet's CSV file (csv.go), from
// a data set of package netmodel, or from the scenario file itself. It also makes a network model of them (model.go).
// unit.go finds the unit of a table, and describe.go quotes a table that is refused.
package rtt

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"tribune/netmodel"
	"tribune/sim/casefile"
)

const (
	maxRoundTrip = time.Minute
	maxFileSize  = 1 << 20
)

// Matrix holds round-trip times by pair of zones, in one direction or both. The time within a zone is optional.
type Matrix map[[2]string]time.Duration

// Between returns the mean of the two directions, or the one that is known, or 0.
func (m Matrix) Between(a, b string) time.Duration {
	there, back := m[[2]string{a, b}], m[[2]string{b, a}]
	if there == 0 || back == 0 {
		return there + back
	}
	return (there + back) / 2
}

// set records a time. It ignores 0, which tables have for a pair that was not measured.
func (m Matrix) set(from, to string, d time.Duration) error {
	pair := [2]string{from, to}
	switch {
	case d < 0 || d > maxRoundTrip:
		return fmt.Errorf("%v is not between 0 and %v", d, maxRoundTrip)
	case d == 0:
	case m[pair] != 0 && m[pair] != d:
		return fmt.Errorf("it is given twice, as %v and %v", m[pair], d)
	default:
		m[pair] = d
	}
	return nil
}

// covers returns an error unless m has a time for each pair of different zones.
func (m Matrix) covers(zones []string) error {
	for i, a := range zones {
		for _, b := range zones[i+1:] {
			if m.Between(a, b) == 0 {
				return fmt.Errorf("there is no round-trip time above 0 between the zones %s and %s", a, b)
			}
		}
	}
	return nil
}

// Inline returns the matrix in the form that ParseInline reads.
func (m Matrix) Inline() casefile.JSON {
	rows := map[string]map[string]string{}
	for pair := range m {
		a, b := min(pair[0], pair[1]), max(pair[0], pair[1])
		if rows[a] == nil {
			rows[a] = map[string]string{}
		}
		rows[a][b] = m.Between(a, b).String()
	}
	return casefile.ToJSON(rows)
}

// Read returns the times between zones. The source is the name of a data set, the path of a CSV file relative to dir,
// or a map for ParseInline.
func Read(source casefile.JSON, dir string, zones []string) (Matrix, error) {
	var name string
	if source.Decode(&name) != nil {
		return ParseInline(source, zones)
	}
	if set, err := netmodel.Measured(strings.TrimPrefix(strings.ToLower(name), "geo:")); err == nil {
		return fromDataSet(set, zones)
	}
	if !filepath.IsAbs(name) {
		name = filepath.Join(dir, name)
	}
	info, err := os.Stat(name)
	if err != nil {
		return nil, fmt.Errorf("%w; give a CSV file, relative to the scenario file, or one of the data sets aws, gcp, "+
			"planetlab and seattle", err)
	}
	if !info.Mode().IsRegular() || info.Size() > maxFileSize {
		return nil, fmt.Errorf("%s is not a file of at most %d bytes", name, maxFileSize)
	}
	data, err := os.ReadFile(name)
	if err != nil {
		return nil, err
	}
	m, err := ParseCSV(data, zones)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return m, nil
}

// ParseInline reads a map such as {east: {west: 2ms}}.
func ParseInline(source casefile.JSON, zones []string) (Matrix, error) {
	var rows map[string]map[string]string
	if source.Decode(&rows) != nil {
		return nil, errors.New("give a CSV file, a data set such as aws, or times with units, such as {east: {west: 2ms}}")
	}
	m := Matrix{}
	for _, from := range slices.Sorted(maps.Keys(rows)) {
		for _, to := range slices.Sorted(maps.Keys(rows[from])) {
			for _, zone := range []string{from, to} {
				if !slices.Contains(zones, zone) {
					return nil, fmt.Errorf("there is no zone %q%s", zone, casefile.DidYouMean(zone, zones))
				}
			}
			d, err := casefile.ParseDuration(rows[from][to])
			if err != nil {
				return nil, fmt.Errorf("%s to %s: %q is not a time such as 1.5ms", from, to, rows[from][to])
			}
			if err := m.set(from, to, d); err != nil {
				return nil, fmt.Errorf("%s to %s: %w", from, to, err)
			}
		}
	}
	return m, m.covers(zones)
}

// fromDataSet places each zone in the cloud region of its name or, in a set of hosts without names, at the next host.
func fromDataSet(set *netmodel.RoundTrips, zones []string) (Matrix, error) {
	places := zones
	if cloud, err := netmodel.Named("geo:" + set.Called); err == nil {
		places = cloud.(*netmodel.Matrix).Regions()
	}
	for _, zone := range zones {
		if !slices.Contains(places, zone) {
			return nil, fmt.Errorf("%s has no region %q; name the zones after its regions: %s%s", set.Called, zone,
				strings.Join(places, ", "), casefile.DidYouMean(zone, places))
		}
	}
	m := Matrix{}
	for i, a := range zones {
		for _, b := range zones[i+1:] {
			seconds := set.Seconds[slices.Index(places, a)][slices.Index(places, b)]
			m[[2]string{a, b}] = time.Duration(seconds * float64(time.Second)).Round(time.Microsecond)
		}
	}
	return m, m.covers(zones)
}
