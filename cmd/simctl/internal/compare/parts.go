package compare

import (
	"cmp"
	"slices"

	"tribune/scenarios/plan/failures"
	"tribune/scenarios/spec/measure"
)

// A single failure divides a site into two parts, whose values a comparison treats like those of further zones. The name of a real
// zone has no spaces.
const (
	failedPart = "the failed part"
	restOfSite = "the rest of the site"
)

// restOf returns the name of what a failure has left of a zone, or of the whole site if zone is empty.
func restOf(zone string) string { return "the rest of " + cmp.Or(zone, "the site") }

// MainMeasures returns the measures that every grid shows.
func MainMeasures() []measure.Name {
	return []measure.Name{measure.WriteOutage, measure.RequestsFailed, measure.DNSFailed, measure.SessionsEnded}
}

// Parts describes a run with a single failure.
type Parts struct {
	Failure failures.Failure
	Split   *measure.Split // nil if the run has no applications; all its clients then count as the rest
	Limits  []measure.Limit
}

// AddTo returns the values of the run, and after them those of its parts that a table of failures shows.
func (p Parts) AddTo(values []measure.Value) []measure.Value {
	whole := measure.Results{Values: values}
	var hit measure.Results
	rest := whole
	if p.Split != nil {
		hit.Values = p.Split.Hit
		rest.Values = p.Split.Rest
	}
	all := slices.Clone(values)
	if v, ok := hit.Get(measure.WriteOutage, ""); ok && !p.Failure.EndsApplications {
		v.Zone = failedPart
		all = append(all, v)
	}
	if v, ok := whole.Get(measure.RemoteOutage, ""); ok && p.Failure.OfDatacenter {
		v.Name = measure.WriteOutage
		v.Zone = failedPart
		all = append(all, v)
	}
	addRest := func(name measure.Name, zone string) {
		source := rest
		switch d, _ := measure.Lookup(name); {
		case name == measure.RemoteOutage && p.Failure.OfDatacenter:
			return
		case !d.ByZone:
			source = whole
		}
		v, ok := source.Get(name, zone)
		v.Zone = restOf(zone)
		if ok && !slices.Contains(all, v) {
			all = append(all, v)
		}
	}
	for _, name := range MainMeasures() {
		addRest(name, "")
	}
	for _, limit := range p.Limits {
		addRest(limit.Name, limit.Zone)
	}
	return all
}
