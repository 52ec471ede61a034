package mutants

import "tribune/sim/detrt/overlay"

func uiIgnoresNode() Mutant {
	return Mutant{
		Name:     "ui-ignores-node",
		Area:     "web UI",
		Bug:      "the UI shows an instance as healthy although a check of its node fails",
		Scenario: "web-ui.yaml",
		Patches: []overlay.Patch{{
			Name: "ui-ignores-node",
			Why:  "the UI reports as healthy an instance that DNS omits",
			File: "tribune/impl/fsm/overview/model.go",
			Old:  "status := health.Worse(n.status, serviceChecks.Status)",
			New:  "status := serviceChecks.Status",
		}},
	}
}
