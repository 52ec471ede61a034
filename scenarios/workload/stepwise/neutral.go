package stepwise

import (
	"maps"
	"net/http"
	"slices"
	"strings"

	"tribune/impl/httpapi"
	"tribune/scenarios/model/agentmodel"
	"tribune/scenarios/model/jsondiff"
	"tribune/scenarios/model/mismatch"
	"tribune/scenarios/spec"
	"tribune/scenarios/spec/invariant"
	"tribune/scenarios/workload/steps"
)

// volatile has the beginnings of the routes whose responses change by themselves, or describe a process.
var volatile = []string{
	"/v1/acl/replication", "/v1/agent/host", "/v1/agent/metrics", "/v1/agent/monitor", "/v1/agent/self", "/v1/coordinate/",
	"/v1/event/list", "/v1/operator/autopilot/health", "/v1/operator/autopilot/state", "/v1/operator/raft/",
	"/v1/agent/connect/ca/leaf/", "/v1/snapshot", "/v1/status/confirmation", "/v1/status/leader",
}

func isVolatile(l steps.Line) bool {
	isShuffled := l.Under("/v1/query/") && strings.HasSuffix(l.Path, "/execute")
	return isShuffled || l.Under(volatile...)
}

// isNeutral reports whether a step must change nothing.
func isNeutral(s spec.Step) bool {
	return (restarts(s) && s.Do != steps.Upgrade || s.Do == steps.Reload) && (s.File == "" || s.Status > http.StatusOK) ||
		slices.Contains([]string{steps.Compact, steps.Transfer, steps.Jump}, s.Do)
}

// remember adds a read to those of the next surveys, which know no names by themselves.
func (r *Run) remember(l steps.Line) {
	const kept = 10
	if line := l.String(); !slices.Contains(r.recent, line) && !mayBeStale(l) {
		r.recent = append(r.recent[max(len(r.recent)+1-kept, 0):], line)
	}
}

// survey reads each route of the agent's own table that needs no name, and repeats the recent reads.
func (r *Run) survey(at string) map[string]steps.Response {
	lines := slices.Clone(r.recent)
	for path, methods := range httpapi.Routes() {
		if slices.Contains(methods, http.MethodGet) && !strings.HasSuffix(path, "/") {
			lines = append(lines, "GET "+path)
		}
	}
	for _, name := range r.Plan.MemberNames() {
		lines = append(lines, "GET /v1/catalog/node/"+name, "GET /v1/health/node/"+name)
	}
	responses := map[string]steps.Response{}
	for _, line := range slices.Sorted(slices.Values(lines)) {
		if s := (spec.Step{HTTP: line, At: at}); !isVolatile(steps.LineOf(s)) {
			responses[line] = r.Send(s)
		}
	}
	return responses
}

// A prediction changes whenever the models predict a change of the servers' own objects, or of the modelled agent's.
type prediction struct {
	index   uint64 // of the servers' state
	expired int    // the number of tokens that have expired, and are not deleted yet
	agent   string // a digest of its state
}

func (r *Run) predict() (p prediction, err error) {
	if err = r.settle(); err == nil && r.agent != nil {
		err = r.advanceAgent()
		p.agent = r.agent.Digest(r.World.Now())
	}
	p.index = r.servers.Index()
	p.expired = r.servers.Expired(r.World.Now())
	return p, err
}

// checkNeutral calls take. If the step is neutral, all routes must then respond as before. Time passes meanwhile, so
// where a model predicts a change, such as the expiry of a session, the model decides instead.
func (r *Run) checkNeutral(s spec.Step, take func() error) error {
	if r.servers == nil || !isNeutral(s) || restarts(s) && r.agent != nil && r.agent.started != r.File(modelled, settingsFile) {
		return take()
	}
	at := r.Targets(s.At)[0]
	first, err := r.predict()
	if err == nil {
		err = r.checkAgent(s) // the catalog may lag behind a TTL that has just expired
	}
	if err != nil {
		return err
	}
	before := r.survey(at)
	// A token may expire during that survey, and be valid again once the step has set the clocks back.
	expiredBetween := r.servers.Expired(r.World.Now())
	if err := take(); err != nil {
		return err
	}
	after := r.survey(at)
	last, err := r.predict()
	if err != nil {
		return err
	}
	if first.index != last.index || first.expired != expiredBetween || first.expired != last.expired {
		return nil
	}
	for _, line := range slices.Sorted(maps.Keys(before)) {
		got, want := after[line], before[line]
		if first.agent != last.agent && showsAgent(line, got, want) {
			continue
		}
		read := spec.Step{HTTP: line, At: at}
		if err := difference(read, got, want); err != nil {
			return breaks(invariant.NeutralStep, r.in(read, mismatch.As(err, "before the step")))
		}
	}
	return nil
}

// showsAgent reports whether one of two responses lists or counts the services or checks of the modelled agent.
func showsAgent(line string, a, b steps.Response) bool {
	return agentmodel.MayMention(line+string(a.Body)+string(b.Body)) || strings.Contains(line, "/overview/") || strings.Contains(line, "/usage")
}

// varyingFields are the fields of responses that describe the moment or the way of the request.
var varyingFields = []string{"Index", "LastContact", "KnownLeader", "ConsistencyLevel", "ResolvedByAgent", "AgentACLDownPolicy"}

// difference returns how a response to a read differs from another one, or nil. Errors need only have the same status.
func difference(read spec.Step, got, want steps.Response) error {
	if got.Status == want.Status && (got.Status >= http.StatusBadRequest || string(got.Body) == string(want.Body)) {
		return nil
	}
	a, aIsJSON := jsondiff.Parse(got.Body)
	b, bIsJSON := jsondiff.Parse(want.Body)
	if got.Status != want.Status || !aIsJSON || !bIsJSON {
		return mismatch.Got("%v", got).Want("%v", want)
	}
	for _, v := range []any{a, b} {
		object, _ := v.(map[string]any)
		for _, name := range varyingFields {
			delete(object, name)
		}
		if list, _ := v.([]any); steps.LineOf(read).Has("near") { // coordinates change by themselves, and wake no query
			slices.SortFunc(list, func(x, y any) int { return strings.Compare(jsondiff.Text(x), jsondiff.Text(y)) })
		}
	}
	return jsondiff.Compare(a, b)
}
