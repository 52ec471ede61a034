package stepwise

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/hashicorp/consul/api"

	"tribune/scenarios/model/mismatch"
	"tribune/scenarios/spec"
	"tribune/scenarios/spec/invariant"
)

// A census counts what a token sees in the plain lists of the catalog, which the models check.
type census struct {
	nodes, instances statusCounts
	services         map[string]bool // by name in lower case
	problems         int             // nodes and instances with a check of their own that does not pass
}

type statusCounts struct{ Passing, Warning, Critical int }

// add counts a node or an instance whose checks have these statuses, other than passing.
func (c *statusCounts) add(failures []string) {
	switch {
	case slices.Contains(failures, api.HealthCritical):
		c.Critical++
	case len(failures) > 0:
		c.Warning++
	default:
		c.Passing++
	}
}

func (c statusCounts) total() int { return c.Passing + c.Warning + c.Critical }

// A subject is the node or the instance that a check belongs to.
type subject struct{ node, serviceID string }

func subjectOf(node, serviceID string) subject {
	return subject{strings.ToLower(node), strings.ToLower(serviceID)}
}

func (r *Run) takeCensus(token string) (census, error) {
	c := census{services: map[string]bool{}}
	nodes, err := fetch[[]api.Node](r, spec.Step{HTTP: "GET /v1/catalog/nodes", Token: token})
	checks, checksErr := fetch[api.HealthChecks](r, get("/v1/health/state/any?filter=Status!=passing"))
	failures := map[subject][]string{}
	for _, check := range checks {
		of := subjectOf(check.Node, check.ServiceID)
		failures[of] = append(failures[of], check.Status)
	}
	for _, n := range nodes {
		ofNode := failures[subjectOf(n.Node, "")]
		c.problems += min(len(ofNode), 1)
		c.nodes.add(ofNode)
		list, listErr := fetch[api.CatalogNodeServiceList](r,
			spec.Step{HTTP: "GET /v1/catalog/node-services/" + url.PathEscape(n.Node), Token: token})
		for _, s := range list.Services {
			own := failures[subjectOf(n.Node, s.ID)]
			c.problems += min(len(own), 1)
			c.instances.add(slices.Concat(own, ofNode))
			c.services[strings.ToLower(s.Service)] = true
		}
		err = cmp.Or(err, listErr)
	}
	return c, cmp.Or(err, checksErr)
}

// summaries returns the reads that count the catalog, each with what it must return to the token of the census.
func (c census) summaries(token string) []spec.Step {
	overview := func(name string, total int) spec.Step {
		want, _ := json.Marshal(struct { // plain data
			Total            int
			Nodes, Instances statusCounts
		}{total, c.nodes, c.instances})
		return spec.Step{HTTP: "GET /v1/health/overview/" + name + "?limit=1", Token: token, Want: string(want)}
	}
	all := []spec.Step{
		overview("nodes", c.nodes.total()), overview("instances", c.instances.total()),
		overview("services", len(c.services)), overview("problems", c.problems),
	}
	if token == "" { // it is not filtered
		all = append(all, spec.Step{HTTP: "GET /v1/operator/usage", Want: fmt.Sprintf(
			`{"Usage": {"dc1": {"Nodes": %d, "Services": %d, "ServiceInstances": %d}}}`,
			c.nodes.total(), len(c.services), c.instances.total())})
	}
	return all
}

// checkSummaries requires that the routes which count the catalog agree with its lists.
func (r *Run) checkSummaries(token string) error {
	return breaks(invariant.SameAnswer, r.Eventually(r.settleTime(), func() error {
		if r.Send(spec.Step{HTTP: "GET /v1/catalog/nodes", Token: token}).Status == http.StatusForbidden {
			return nil // the token is unknown or has expired, which the model checks
		}
		c, err := r.takeCensus(token)
		if err != nil {
			return err
		}
		for _, s := range c.summaries(token) {
			if err := r.Take(s); err != nil {
				return r.in(s, mismatch.As(err, "in the lists of the catalog"))
			}
		}
		return nil
	}))
}
