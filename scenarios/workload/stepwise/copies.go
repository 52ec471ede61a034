package stepwise

import (
	"cmp"
	"encoding/json"
	"net/http"
	"slices"

	"github.com/hashicorp/consul/api"

	"tribune/scenarios/model/mismatch"
	"tribune/scenarios/spec"
	"tribune/scenarios/spec/invariant"
	"tribune/scenarios/workload/steps"
)

// globalACLs is what secondary datacenters replicate, without the indexes, which are each datacenter's own.
type globalACLs struct {
	Policies []api.ACLPolicy
	Roles    []api.ACLRole
	Tokens   []api.ACLToken
}

// readGlobalACLs returns the globalACLs of a server's datacenter as one response.
func (r *Run) readGlobalACLs(server string) (steps.Response, error) {
	read := func(path string) spec.Step { return spec.Step{HTTP: "GET /v1/acl/" + path, At: server} }
	policies, policiesErr := fetch[[]api.ACLPolicy](r, read("policies"))
	roles, rolesErr := fetch[[]api.ACLRole](r, read("roles"))
	tokens, tokensErr := fetch[[]api.ACLToken](r, read("tokens"))
	if err := cmp.Or(policiesErr, rolesErr, tokensErr); err != nil {
		return steps.Response{}, err
	}
	for i := range policies {
		withRules, err := fetch[api.ACLPolicy](r, read("policy/"+policies[i].ID))
		if err != nil {
			return steps.Response{}, err
		}
		withRules.CreateIndex, withRules.ModifyIndex = 0, 0
		policies[i] = withRules
	}
	for i := range roles {
		roles[i].CreateIndex, roles[i].ModifyIndex = 0, 0
	}
	tokens = slices.DeleteFunc(tokens, func(t api.ACLToken) bool { return t.Local })
	for i := range tokens {
		tokens[i].CreateIndex, tokens[i].ModifyIndex = 0, 0
	}
	body, err := json.Marshal(globalACLs{policies, roles, tokens})
	return steps.Response{Status: http.StatusOK, Body: body}, err
}

// checkReplicas requires that each secondary datacenter has the primary's policies, roles and global tokens.
func (r *Run) checkReplicas() error {
	if !r.Plan.Scenario.HasACLs() {
		return nil
	}
	for _, server := range r.Plan.RemoteServers() {
		err := r.Eventually(r.wakeTime(), func() error {
			want, wantErr := r.readGlobalACLs(steps.Leader)
			got, err := r.readGlobalACLs(server)
			differs := mismatch.As(difference(spec.Step{}, got, want), "in the primary datacenter")
			return cmp.Or(wantErr, err, mismatch.In(differs, "then in the ACLs of %s", server))
		})
		if err != nil {
			return breaks(invariant.SameAnswer, err)
		}
	}
	return nil
}

// checkCoordinates requires that the coordinate of each agent arrives in the catalog of its datacenter.
func (r *Run) checkCoordinates() error {
	for _, name := range r.Names() {
		s := spec.Step{HTTP: "GET /v1/coordinate/node/" + name, At: name, Want: `[{"Node": "` + name + `"}]`}
		err := r.Eventually(recoveryTime, func() error {
			response := r.Send(s)
			if response.Status == http.StatusUnauthorized { // disable_coordinates
				return nil
			}
			return response.Meets(s)
		})
		if err != nil {
			return breaks(invariant.Coordinates, r.in(s, err))
		}
	}
	return nil
}
