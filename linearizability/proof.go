package linearizability

import (
	"slices"

	"github.com/anishathalye/porcupine"
)

// isRefuted reports whether at most three operations prove that a key's history is not linearizable. A search would
// have to rule out every order of all that came before them.
func isRefuted(key string, history []Op) bool {
	all := make([]int, len(history))
	for i := range all {
		all[i] = i
	}
	// One of two successes may be a delete-cas that found no entry. Only the search can tell.
	hasDeleteCAS := slices.ContainsFunc(history, func(o Op) bool { return o.Kind == DeleteCAS })
	isProof := func(a Anomaly) bool { return a.Kind != TwoSuccesses || !hasDeleteCAS }
	return slices.ContainsFunc(simpleAnomalies(key, history, all), isProof)
}

// searchForPicture searches a refuted history just long enough to draw it: the longest valid order is usually found long
// before all others are ruled out. If the search does not end, the picture leaves out what no proof needs.
func searchForPicture(history []Op) searchResult {
	const minSteps, stepsPerOp = 100_000, 20
	budget := Budget(minSteps + stepsPerOp*len(history))
	model := registerModel()
	result, info := budget.search(model, operations(prune(history)))
	if result == porcupine.Unknown {
		_, info = budget.search(model, operations(simplify(withoutRefusals(history))))
	}
	return searchResult{model, info}
}
