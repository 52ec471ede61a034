package stepwise

import (
	"encoding/json"
	"maps"
	"net/http"
	"slices"

	"tribune/scenarios/model/agentmodel"
	"tribune/scenarios/spec"
	"tribune/scenarios/workload/steps"
)

// catalogWrite is the body of a registration or a deregistration in the catalog.
type catalogWrite struct {
	Node               string
	SkipNodeUpdate     bool            `json:",omitzero"`
	ServiceID, CheckID string          `json:",omitzero"`
	Service            *catalogService `json:",omitzero"`
	Check              *catalogCheck   `json:",omitzero"`
}

type instance = agentmodel.Service // so that embedding it does not hide its field Service

type catalogService struct {
	ID string
	instance
}

type catalogCheck struct{ CheckID, Name, ServiceID, Status string }

// drifts reports whether a step changes the catalog behind the back of the modelled agent, which must undo that.
func drifts(s spec.Step) bool {
	var w struct{ Node string }
	line := steps.LineOf(s)
	writesCatalog := line.Method == http.MethodPut && line.Under("/v1/catalog/")
	return writesCatalog && json.Unmarshal([]byte(s.Body), &w) == nil && w.Node == modelled
}

// drift generates a write that adds, removes or alters a service or a check of the modelled agent in the catalog.
func (g *generator) drift() spec.Step {
	const stray = "own-stray"
	writes := []catalogWrite{
		{Service: &catalogService{stray, instance{Service: stray}}},
		{Check: &catalogCheck{CheckID: stray, Name: stray}},
	}
	if ids := slices.Sorted(maps.Keys(g.agent.Services)); len(ids) > 0 {
		id := pick(g, ids...)
		altered := &catalogService{id, g.agent.Services[id]}
		pick(g,
			func() { altered.Service = stray },
			func() { altered.Weights.Warning++ },
			func() { altered.Meta = map[string]string{stray: "a"} },
			func() { altered.EnableTagOverride = !altered.EnableTagOverride },
		)()
		writes = append(writes, catalogWrite{ServiceID: id}, catalogWrite{Service: altered})
	}
	// The catalog would refuse a check whose service has just been removed.
	mayVanish := func(id string) bool { return g.agent.HasFailureLimit(g.agent.Checks[id].ServiceID) }
	if ids := slices.DeleteFunc(slices.Sorted(maps.Keys(g.agent.Checks)), mayVanish); len(ids) > 0 {
		id := pick(g, ids...)
		c := g.agent.Checks[id]
		writes = append(writes, catalogWrite{CheckID: id}, catalogWrite{Check: &catalogCheck{id, stray, c.ServiceID, c.Status}})
	}
	w, line := pick(g, writes...), "PUT /v1/catalog/deregister"
	if w.Node = modelled; w.ServiceID+w.CheckID == "" {
		w.SkipNodeUpdate, line = true, "PUT /v1/catalog/register"
	}
	body, _ := json.Marshal(w) // all values are plain data
	return spec.Step{HTTP: line, Body: string(body)}
}
