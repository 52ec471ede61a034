package stepwise

import (
	"net/http"
	"slices"

	"tribune/scenarios/model/apimodel"
	"tribune/scenarios/spec"
	"tribune/scenarios/workload/steps"
)

// A step is a step of a file or of the generator, with its meaning in the model of the servers.
type step struct {
	spec.Step
	request *apimodel.Request // nil if that model does not describe the step
}

// stepOf returns the step that sends a request of the model to an agent.
func stepOf(request apimodel.Request, at string) step {
	t := request.Text()
	return step{spec.Step{HTTP: t.Line, At: at, Token: t.Token, Body: t.Body}, &request}
}

// interpret gives its meaning to a step that did not come from the model.
func (r *Run) interpret(s spec.Step) step {
	if r.servers != nil && s.HTTP != "" {
		if request, known := r.servers.Parse(apimodel.Text{Line: s.HTTP, Body: s.Body, Token: s.Token}); known {
			return step{s, &request}
		}
	}
	return step{Step: s}
}

func get(target string) spec.Step { return spec.Step{HTTP: "GET " + target} }

func mayBeStale(l steps.Line) bool { return l.Has("stale", "max_stale") }

func restarts(s spec.Step) bool {
	return slices.Contains([]string{steps.Restart, steps.Kill, steps.Power, steps.Upgrade}, s.Do)
}

func restores(s spec.Step) bool {
	return steps.LineOf(s).Is(http.MethodPut, steps.SnapshotPath) && s.Status <= http.StatusOK
}

// disrupts reports whether a step may end or break the requests that are in progress, or is undone by anti-entropy.
func disrupts(s spec.Step) bool {
	return restarts(s) || restores(s) || drifts(s) || s.Cut != "" ||
		slices.Contains([]string{steps.Transfer, steps.Stop, steps.Start, steps.Heal}, s.Do)
}
