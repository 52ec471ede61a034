package compare

import (
	"fmt"
	"slices"
	"strings"
)

// A conclusion says in plain words how one variant differs from the first.
type conclusion struct {
	Variant, Base string
	Failures      []string // a sentence for each of the two that has failed a check
	Caveats       []string // sentences on faults that did not strike
	Differences   []string // a sentence for each measure that differs
	Rest          []string // a sentence for all that do not, and one for all that the runs cannot decide
}

// conclusions returns the conclusion of each variant but the first.
func (c Comparison) conclusions() []conclusion {
	var all []conclusion
	for i := 1; i < len(c.columns); i++ {
		all = append(all, c.conclude(i))
	}
	return all
}

func (c Comparison) conclude(column int) conclusion {
	result := conclusion{Variant: c.columns[column].Name, Base: c.columns[0].Name}
	result.Failures = describeFailures(c.columns[column], c.columns[0])
	result.Caveats = describeMissedFaults(c.columns[0], c.columns[column])
	var alike, slight, unfinished, timedOut, undecided []string
	for _, rows := range c.byMeasure() {
		site := rows[0]
		name := string(site.Name)
		base, other := site.samples[0], site.samples[column]
		d := site.difference(column)
		switch sentence := describeDifference(rows, column); {
		case sentence != "":
			result.Differences = append(result.Differences, sentence)
		case len(base) == 0 && len(other) == 0: // only further variants have the measure
		case len(base) == 0:
			result.Differences = append(result.Differences, name+" was not measured with "+result.Base+".")
		case len(other) == 0:
			result.Differences = append(result.Differences, name+" was not measured with "+result.Variant+".")
		case d.pairs < minSeeds:
			undecided = append(undecided, name)
		case d.pairs-d.unordered < minSeeds && isLatency(site.Definition):
			timedOut = append(timedOut, name)
		case d.pairs-d.unordered < minSeeds:
			unfinished = append(unfinished, name)
		case d.significant():
			slight = append(slight, name)
		default:
			alike = append(alike, name)
		}
	}
	if len(slight) > 0 {
		result.Rest = append(result.Rest,
			fmt.Sprintf("No evidence of a difference of more than %g %% in %s.", 100*leastEffect, enumerate(slight)))
	}
	if len(alike) > 0 {
		result.Rest = append(result.Rest, "No evidence of a difference in "+enumerate(alike)+".")
	}
	if len(unfinished) > 0 {
		result.Rest = append(result.Rest,
			"Not measured to the end, so not compared: "+enumerate(unfinished)+". Too many runs have only a lower bound.")
	}
	if len(timedOut) > 0 {
		result.Rest = append(result.Rest, "Not compared, since too many requests failed or were not sent: "+enumerate(timedOut)+
			". A latency ends at workload.timeout, however long the run is.")
	}
	if len(undecided) > 0 {
		result.Rest = append(result.Rest, fmt.Sprintf(
			"Too few seeds to compare %s: it takes %d with a value in both variants, after the same faults.",
			enumerate(undecided), minSeeds))
	}
	return result
}

// byMeasure returns the rows of each measure. The row of the whole site comes first.
func (c Comparison) byMeasure() [][]row {
	var groups [][]row
	for i, r := range c.rows {
		if i == 0 || r.Name != c.rows[i-1].Name {
			groups = append(groups, nil)
		}
		groups[len(groups)-1] = append(groups[len(groups)-1], r)
	}
	return groups
}

// describeDifference returns a sentence on the rows of one measure, or "" if none of them differs in a column. Its
// figures are those of the whole site or, if only zones differ, of the first of those.
func describeDifference(rows []row, column int) string {
	differing := slices.DeleteFunc(slices.Clone(rows), func(r row) bool { return r.difference(column).verdict() == noEvidence })
	if len(differing) == 0 {
		return ""
	}
	lead := differing[0]
	d := lead.difference(column)
	sentence := fmt.Sprintf("%s is %s in %d of %d seeds: %s", lead.Name.In(lead.zone), d.verdict(),
		max(d.higher, d.lower), d.pairs, describeMedians(lead, column))
	zones := map[verdict][]string{}
	for _, r := range differing[1:] {
		v := r.difference(column).verdict()
		zones[v] = append(zones[v], r.zone)
	}
	for _, v := range []verdict{better, worse} {
		switch {
		case len(zones[v]) == 0:
		case v != d.verdict():
			sentence += fmt.Sprintf("; but it is %s in %s", v, enumerate(zones[v]))
		case lead.zone != "": // otherwise the whole site stands for its zones
			sentence += fmt.Sprintf("; it is also %s in %s", v, enumerate(zones[v]))
		}
	}
	return sentence + "."
}

// describeMedians compares the medians of the runs that form pairs, in the first column and in another one.
func describeMedians(r row, column int) string {
	base := r.samples[0].pairedWith(r.samples[column])
	other := r.samples[column].pairedWith(r.samples[0])
	var ofWhat string
	if isLatency(r.Definition) {
		ofWhat = " of the 99th percentiles" // it must not pass for the median latency
	}
	inWords := func(s sample) string { return strings.Replace(s.median().String(), "≥", "at least", 1) }
	if inWords(base) == inWords(other) {
		return fmt.Sprintf("both medians%s are %s", ofWhat, inWords(base))
	}
	return fmt.Sprintf("the median%s is %s instead of %s", ofWhat, inWords(other), inWords(base))
}

// enumerate returns a list such as "a, b and c".
func enumerate(items []string) string {
	last := len(items) - 1
	if last == 0 {
		return items[0]
	}
	return strings.Join(items[:last], ", ") + " and " + items[last]
}
