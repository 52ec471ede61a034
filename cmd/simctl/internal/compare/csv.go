package compare

import (
	"bytes"
	"encoding/csv"
	"fmt"
	"os"
	"slices"

	"gonum.org/v1/gonum/stat"

	"tribune/evaluate/paper"
)

// runRecords returns a head, and a record for each value of each run.
func (c Comparison) runRecords() [][]string {
	records := [][]string{{"measure", "zone", "unit", "variant", "seed", "value", "at_least"}}
	for _, r := range c.rows {
		for i, s := range r.samples {
			for _, o := range s {
				records = append(records, fields(r.Name, r.zone, r.Unit, c.columns[i].Name, o.seed, o.Amount, o.AtLeast))
			}
		}
	}
	return records
}

// summaryRecords returns a head, and a record for each sample. A figure that the sample does not give is empty.
func (c Comparison) summaryRecords() [][]string {
	records := [][]string{{
		"measure", "zone", "unit", "variant", "runs", "lower_bounds", "median", "p90", "worst", "worst_seed",
		"median_low", "median_high", "mean", "mean_low", "mean_high", "seeds_higher", "seeds_lower", "p",
	}}
	for _, r := range c.rows {
		for i, s := range r.samples {
			if len(s) == 0 {
				continue
			}
			test := make([]string, 3)
			if d := differenceOf(r.samples[0], s); i > 0 && d.pairs > 0 {
				test = fields(d.higher, d.lower, d.p())
			}
			records = append(records, slices.Concat(
				fields(r.Name, r.zone, r.Unit, c.columns[i].Name, len(s), s.lowerBounds()),
				fields(s.median().Amount, s.percentile(90).Amount, s.worst().Amount, s.worst().seed),
				s.intervalFields(), s.meanFields(), test,
			))
		}
	}
	return records
}

func (s sample) intervalFields() []string {
	low, high, ok := s.interval()
	if !ok {
		return make([]string, 2)
	}
	return fields(low, high)
}

// meanFields returns the mean with its 95 % interval from Student's t distribution. It says more than the median about
// what happens in few runs.
func (s sample) meanFields() []string {
	if s.lowerBounds() > 0 || len(s) < minSeeds {
		return make([]string, 3)
	}
	amounts := s.exact()
	low, high := paper.Interval(amounts)
	return fields(stat.Mean(amounts, nil), low, high)
}

// fields formats each value as fmt.Print does.
func fields(values ...any) []string {
	texts := make([]string, len(values))
	for i, v := range values {
		texts[i] = fmt.Sprint(v)
	}
	return texts
}

func writeCSV(file string, records [][]string) error {
	var b bytes.Buffer
	if err := csv.NewWriter(&b).WriteAll(records); err != nil {
		return err
	}
	return os.WriteFile(file, b.Bytes(), 0o644)
}
