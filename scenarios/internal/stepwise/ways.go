package stepwise

import (
	"fmt"
	"slices"
	"strings"

	"tribune/scenarios/internal/invariant"
	"tribune/scenarios/internal/steps"
	"tribune/scenarios/spec"
)

// withParam adds a parameter to the query of a request.
func withParam(line, param string) string {
	switch {
	case param == "":
		return line
	case strings.Contains(line, "?"):
		return line + "&" + param
	}
	return line + "?" + param
}

// ways returns the other ways to send a read than to the leader in the default mode.
func (r *Run) ways(s spec.Step) (all []spec.Step) {
	add := func(at, param string) *spec.Step {
		all = append(all, spec.Step{HTTP: withParam(s.HTTP, param), At: at, Token: s.Token, Header: s.Header})
		return &all[len(all)-1]
	}
	for _, name := range slices.DeleteFunc(r.Names(), func(name string) bool { return !r.Reachable(name) }) {
		switch {
		case spec.DatacenterOf(name) > 0:
			add(name, "dc=dc1")
			add(name, "datacenter=dc1&stale")
			continue
		case name == r.Leader():
			add(name, "consistent")
		case name == modelled && (s.Token == "" || r.World.Node(name).Clock().Skew <= r.World.Node("s1").Clock().Skew):
			// The agent authorizes this read, so by a clock that is ahead the token may have expired.
			add(name, "cached").Header = "Cache-Control: must-revalidate"
			fallthrough
		default:
			add(name, "")
			add(name, "max_stale=1s&pretty")
		}
		add(name, "stale")
	}
	if s.Token != "" && s.Token != steps.NoToken {
		add("", "token="+s.Token).Token = steps.NoToken
		bearer := add("", "")
		bearer.Token, bearer.Header = steps.NoToken, "Authorization: Bearer "+s.Token
	}
	return all
}

// askEveryWay takes a read at the leader, and requires the same answer in every other way. The summaries of the
// catalog are one more way to read it.
func (r *Run) askEveryWay(s spec.Step) error {
	s.At = ""
	if err := inOrder(func() error { return r.take(s) }, r.settle); err != nil {
		return err
	}
	want := r.Send(s)
	for _, way := range r.ways(s) {
		limit := r.settleTime() // for a change that the cluster makes by itself
		if strings.HasSuffix(way.HTTP, "cached") {
			limit = r.wakeTime()
		}
		err := r.Eventually(limit, func() error {
			got := r.Send(way)
			if difference(got, want) != "" {
				want = r.Send(s)
			}
			if d := difference(got, want); d != "" {
				return fmt.Errorf("%s, as at the leader", d)
			}
			return nil
		})
		if err != nil {
			return breaks(invariant.SameAnswer, r.in(way, err))
		}
	}
	if r.servers != nil && r.AllUpgraded(r.Names()) && (strings.Contains(s.HTTP, "/v1/catalog/") || strings.Contains(s.HTTP, "/v1/health/")) {
		return r.checkSummaries(s.Token)
	}
	return nil
}
