package netmodel

import (
	"bufio"
	"bytes"
	"compress/gzip"
	_ "embed"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Matrices of round-trip times between individual hosts. The first lines of each file give its origin and licence.
var (
	//go:embed data/planetlab.txt.gz
	planetLab []byte
	//go:embed data/seattle.txt.gz
	seattle []byte
)

// RoundTrips are measured round-trip times between all pairs of hosts, in seconds. They are
// symmetric; 0 is a pair that was not measured. Used as a Model, it selects a host's row by the
// number at the end of its name, starting at 1 and wrapping around.
type RoundTrips struct {
	Called  string // the model's name
	Seconds [][]float64
}

// Measured returns the round-trip times of a network: "planetlab" (490 hosts), "seattle"
// (99 hosts), "aws" (19 regions) or "gcp" (20 regions).
func Measured(name string) (*RoundTrips, error) {
	switch name {
	case "planetlab":
		return readSquareMatrix(name, planetLab, time.Millisecond)
	case "seattle":
		return readSquareMatrix(name, seattle, time.Second)
	case "aws", "gcp":
		m, err := Named("geo:" + name)
		if err != nil {
			return nil, err
		}
		return m.(*Matrix).roundTrips(name), nil
	}
	return nil, fmt.Errorf("unknown measured network %q; choose from planetlab, seattle, aws and gcp", name)
}

// roundTrips returns the average round-trip times between regions.
func (m *Matrix) roundTrips(name string) *RoundTrips {
	r := &RoundTrips{Called: name}
	for _, from := range m.regions {
		row := make([]float64, len(m.regions))
		for i, to := range m.regions {
			row[i] = m.pairs[[2]string{from, to}].average.Seconds()
		}
		r.Seconds = append(r.Seconds, row)
	}
	r.symmetrize()
	return r
}

// readSquareMatrix reads a compressed matrix of numbers with one line per host.
func readSquareMatrix(name string, compressed []byte, unit time.Duration) (*RoundTrips, error) {
	z, err := gzip.NewReader(bytes.NewReader(compressed))
	if err != nil {
		return nil, fmt.Errorf("matrix %s: %w", name, err)
	}
	r := &RoundTrips{Called: name}
	lines := bufio.NewReader(z)
	for err == nil {
		var line string
		line, err = lines.ReadString('\n')
		if strings.HasPrefix(line, "#") || strings.TrimSpace(line) == "" {
			continue
		}
		var row []float64
		for _, text := range strings.Fields(line) {
			x, err := strconv.ParseFloat(text, 64)
			if err != nil {
				return nil, fmt.Errorf("matrix %s, host %d: %w", name, len(r.Seconds)+1, err)
			}
			row = append(row, x*unit.Seconds())
		}
		r.Seconds = append(r.Seconds, row)
	}
	if err != io.EOF {
		return nil, fmt.Errorf("matrix %s: %w", name, err)
	}
	if slices.ContainsFunc(r.Seconds, func(row []float64) bool { return len(row) != len(r.Seconds) }) {
		return nil, fmt.Errorf("matrix %s is not square", name)
	}
	r.symmetrize()
	return r, nil
}

// symmetrize replaces the two directions of each pair by their mean, or by the one that was
// measured.
func (r *RoundTrips) symmetrize() {
	for i, row := range r.Seconds {
		for j := range i {
			mean := (row[j] + r.Seconds[j][i]) / 2
			if row[j] == 0 || r.Seconds[j][i] == 0 {
				mean *= 2
			}
			row[j] = mean
			r.Seconds[j][i] = mean
		}
	}
}

// Name implements Model.
func (r *RoundTrips) Name() string { return r.Called }

// Link implements Model: half the round trip, without loss.
func (r *RoundTrips) Link(from, to string) Link {
	half := time.Duration(r.Seconds[r.row(from)][r.row(to)] / 2 * float64(time.Second))
	return Link{Bandwidth: 1e9, Latency: DistFunc(func(*rand.Rand) time.Duration { return half })}
}

func (r *RoundTrips) row(host string) int { return (hostNumber(host) - 1) % len(r.Seconds) }
