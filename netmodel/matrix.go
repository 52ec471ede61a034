package netmodel

import (
	"bytes"
	_ "embed"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Matrices of measured round-trip times. The first lines of each file give its origin and licence.
var (
	//go:embed data/aws.csv
	aws []byte
	//go:embed data/gcp.csv
	gcp []byte
)

// Matrix is a model with measured round-trip times between regions. The number at the end of a host's name selects
// its region from the sorted list, starting at 1 and wrapping around; without a number it is the first one.
type Matrix struct {
	name    string
	regions []string
	pairs   map[[2]string]rttStats
}

// rttStats holds the round-trip statistics of a pair of regions.
type rttStats struct{ shortest, average, deviation time.Duration }

// Named returns the model with a name used in scenarios: "lan", "wan", "geo:aws" or "geo:gcp".
func Named(name string) (Model, error) {
	switch name {
	case "lan":
		return LAN(), nil
	case "wan":
		return WAN(), nil
	case "geo:aws":
		return ReadMatrix(name, bytes.NewReader(aws))
	case "geo:gcp":
		return ReadMatrix(name, bytes.NewReader(gcp))
	}
	return nil, fmt.Errorf("no network model is called %q; there are lan, wan, geo:aws and geo:gcp", name)
}

// ReadMatrix reads a matrix: comma-separated values with the columns from, to, min_ms, avg_ms and
// mdev_ms of the round trip, in any order. Only from, to and avg_ms are required; other columns are ignored. Lines
// that begin with # are comments. A pair that is listed in one direction has the same latency in both; a pair that
// is not listed has zero latency.
func ReadMatrix(name string, src io.Reader) (*Matrix, error) {
	m := &Matrix{name: name, pairs: map[[2]string]rttStats{}}
	r := csv.NewReader(src)
	r.Comment = '#'
	header, err := r.Read()
	if err != nil {
		return nil, fmt.Errorf("matrix %s: %w", name, err)
	}
	column := func(row []string, name string) string {
		if i := slices.Index(header, name); i >= 0 && i < len(row) {
			return row[i]
		}
		return ""
	}
	for {
		row, err := r.Read()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return nil, fmt.Errorf("matrix %s: %w", name, err)
		}
		line, _ := r.FieldPos(0)
		average, err := milliseconds(column(row, "avg_ms"))
		if err != nil {
			return nil, fmt.Errorf("matrix %s, line %d: avg_ms: %w", name, line, err)
		}
		p := rttStats{shortest: average, average: average}
		if text := column(row, "min_ms"); text != "" {
			if p.shortest, err = milliseconds(text); err != nil {
				return nil, fmt.Errorf("matrix %s, line %d: min_ms: %w", name, line, err)
			}
		}
		if text := column(row, "mdev_ms"); text != "" {
			if p.deviation, err = milliseconds(text); err != nil {
				return nil, fmt.Errorf("matrix %s, line %d: mdev_ms: %w", name, line, err)
			}
		}
		a, b := column(row, "from"), column(row, "to")
		if strings.TrimSpace(a) == "" || strings.TrimSpace(b) == "" {
			return nil, fmt.Errorf("matrix %s, line %d: the columns from and to must each name a region", name, line)
		}
		m.pairs[[2]string{a, b}] = p
		m.regions = append(m.regions, a, b)
	}
	if len(m.regions) == 0 {
		return nil, fmt.Errorf("matrix %s holds no measurements", name)
	}
	slices.Sort(m.regions)
	m.regions = slices.Compact(m.regions)
	return m, nil
}

// maxRoundTripMillis is the longest round trip that a file may have: a day.
const maxRoundTripMillis = 24 * 60 * 60 * 1000

func milliseconds(text string) (time.Duration, error) {
	ms, err := strconv.ParseFloat(strings.TrimSpace(text), 64)
	if valid := ms >= 0 && ms <= maxRoundTripMillis; err != nil || !valid { // NaN is not valid either
		return 0, fmt.Errorf("%q is not a number of milliseconds from 0 to %d", text, maxRoundTripMillis)
	}
	return time.Duration(ms * float64(time.Millisecond)), nil
}

func (m *Matrix) region(host string) string { return m.regions[(hostNumber(host)-1)%len(m.regions)] }

// hostNumber returns the number at the end of a host's name; 1 if there is none, or if it is 0.
func hostNumber(host string) int {
	digits := host[len(strings.TrimRight(host, "0123456789")):]
	n, err := strconv.Atoi(digits)
	if err != nil || n < 1 {
		return 1
	}
	return n
}

// Name implements Model.
func (m *Matrix) Name() string { return m.name }

// Link implements Model.
func (m *Matrix) Link(from, to string) Link { return m.regionLink(m.region(from), m.region(to)) }
