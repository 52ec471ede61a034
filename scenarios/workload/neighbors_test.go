package workload

// neighborCanaries only show that violations are reported. The mutants in scenarios/mutants/neighbors.go test each rule.
func neighborCanaries() map[string]func(*run) {
	return map[string]func(*run){
		"independent neighbors, never caught up": func(r *run) {
			l := &partyLoop{agent: "a1", waitsFor: "a call of a handler"}
			(&neighborhood{Env: r.Env, loops: []*partyLoop{l}}).Settle(nil)
		},
	}
}
