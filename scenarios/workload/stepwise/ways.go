package stepwise

import (
	"net/http"
	"slices"
	"time"

	"tribune/scenarios/model/mismatch"
	"tribune/scenarios/spec"
	"tribune/scenarios/spec/invariant"
	"tribune/scenarios/workload/steps"
)

// modeParams are the parameters that choose a way to read.
var modeParams = []string{"stale", "max_stale", "consistent", "leader", "cached"}

// cachedListAge is the age up to which the cache may serve the list of services to a reader without Cache-Control.
const cachedListAge = 5 * time.Second

// listsServices reports whether s reads the list of services.
func listsServices(s spec.Step) bool {
	return steps.LineOf(s).Is(http.MethodGet, "/v1/catalog/services")
}

// ways returns the other ways to send a read, which has no modeParams, than to the leader.
func (r *Run) ways(s spec.Step) (all []spec.Step) {
	line := steps.LineOf(s)
	add := func(at string, params ...string) *spec.Step {
		all = append(all, spec.Step{HTTP: line.With(params...).String(), At: at, Token: s.Token, Header: s.Header})
		return &all[len(all)-1]
	}
	for _, name := range slices.DeleteFunc(r.Names(), func(name string) bool { return !r.Reachable(name) }) {
		switch {
		case spec.DatacenterOf(name) > 0 && !line.Has("dc", "datacenter"):
			add(name, "dc=dc1")
			add(name, "datacenter=dc1", "stale")
			continue
		case name == r.Leader():
			add(name, "consistent")
		case name == modelled && r.mayReadCache(s):
			if listsServices(s) && r.AllUpgraded([]string{name}) { // releases up to 0.12.0 never renew it
				add(name, "cached")
			}
			add(name, "cached").Header = "Cache-Control: must-revalidate"
			fallthrough
		default:
			add(name)
			add(name, "max_stale=1s", "pretty")
		}
		add(name, "stale")
	}
	if s.Token != "" && s.Token != steps.NoToken {
		add("", "token="+s.Token).Token = steps.NoToken
		bearer := add("")
		bearer.Token, bearer.Header = steps.NoToken, "Authorization: Bearer "+s.Token
	}
	return all
}

// mayReadCache reports whether the cache of the modelled agent must give the leader's answer to a read.
func (r *Run) mayReadCache(s spec.Step) bool {
	if s.Header != "" { // a step has only one
		return false
	}
	// The agent authorizes this read, so by a clock that is ahead the token may have expired.
	return s.Token == "" || r.World.Node(modelled).Clock().Skew <= r.World.Node("s1").Clock().Skew
}

// askEveryWay takes a read at the leader, and requires the same answer in every other way. The summaries of the
// catalog are one more way to read it, and the replicas of the ACLs are one for those.
func (r *Run) askEveryWay(first step) error {
	first.At = ""
	if err := inOrder(func() error { return r.take(first) }, r.settle); err != nil {
		return err
	}
	line := steps.LineOf(first.Step).Without(modeParams...)
	s := spec.Step{HTTP: line.String(), Token: first.Token, Header: first.Header}
	want := r.Send(s)
	for _, way := range r.ways(s) {
		limit := r.settleTime() // for a change that the cluster makes by itself
		if steps.LineOf(way).Has("cached") {
			limit = r.wakeTime()
			if listsServices(way) && way.Header == "" {
				limit += cachedListAge
			}
		}
		err := r.Eventually(limit, func() error {
			got := r.Send(way)
			if difference(s, got, want) != nil {
				want = r.Send(s)
			}
			return mismatch.As(difference(s, got, want), "at the leader")
		})
		if err != nil {
			return breaks(invariant.SameAnswer, r.in(way, err))
		}
	}
	switch {
	case r.servers == nil || !r.AllUpgraded(r.Names()):
	case line.Under("/v1/catalog/", "/v1/health/"):
		return r.checkSummaries(s.Token)
	case line.Under("/v1/acl/"):
		return r.checkReplicas()
	}
	return nil
}
