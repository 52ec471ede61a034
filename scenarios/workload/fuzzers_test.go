package workload

import "tribune/scenarios/model/apimodel"

// fuzzerCanaries only show that violations are reported. The histories that must be rejected are in the tests of
// package apimodel.
func fuzzerCanaries() map[string]func(*run) {
	all := map[string]func(*run){}
	for name, property := range map[string]apimodel.Property{
		"reference model": apimodel.Responses, "wait of a blocking query": apimodel.Blocking,
		"expiry": apimodel.Expiry, "response without faults": apimodel.Available,
	} {
		all[name] = func(r *run) { (&fuzzers{Env: r.Env}).violate(apimodel.Violation{Property: property}) }
	}
	return all
}
