package neighbors

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"time"

	"tribune/impl/api"
)

const (
	// updatePause is the least time between two updates of a service's check.
	updatePause = 3 * time.Second

	// An agent repeats a denied write at its next full sync, which comes within fullSyncLimit in a pool of up to smallPool
	// members (docs/agent/services.md, Anti-entropy).
	fullSyncLimit = 70 * time.Second
	smallPool     = 128
)

// tokens are those of two services, which are registered through the agent's API with a TTL check. A token is refusing while
// it is deleted, and failing while it has no permission. Meanwhile no update of its check may reach the catalog, although the
// agent has a token of its own that would do. The updates of the other service must be prompt.
type tokens struct {
	*Neighbors
	all        []*token
	finishedAt time.Duration // when Finish was first called
}

// A token has the name of its service.
type token struct {
	neighbor
	secret     string
	isApplied  bool // the servers have the token as the behaviour requires
	inDoubt    bool // a change of the token has had an unknown outcome, and may still take effect
	registered bool

	updatedAt  time.Duration
	mustFollow bool          // the last update has succeeded, with the token in place
	forbidden  string        // the output of the updates during the current refusal, or ""
	restoredAt time.Duration // when the last refusal ended; 0 once the catalog has caught up
}

func newTokens(n *Neighbors) *tokens {
	ts := &tokens{Neighbors: n}
	for _, suffix := range []string{"-a", "-b"} {
		ts.all = append(ts.all, &token{
			neighbor: n.newNeighbor(n.node.Name()+suffix, refusing, failing),
			secret:   fmt.Sprintf("5e271ce0-0000-4000-8000-%012x", n.rng.Int64N(1<<48)),
		})
	}
	return ts
}

func (t *token) checkID() string { return "service:" + t.name }

// Step implements Party.
func (ts *tokens) Step() error {
	for _, t := range ts.all {
		if err := ts.step(t); err != nil {
			return err
		}
	}
	return nil
}

func (ts *tokens) step(t *token) error {
	switch {
	case !t.isApplied:
		ts.apply(t)
		return nil
	case !t.registered && t.behaviour == fine:
		ts.register(t)
		return nil
	}
	if err := ts.check(t); err != nil {
		return err
	}
	switch now := ts.World.Now(); {
	case t.restoredAt > 0: // an update would do the agent's work
	case now >= t.until && ts.mayChange(t):
		ts.change(t, ts.nextBehaviour(&t.neighbor))
	case now >= t.updatedAt+updatePause:
		ts.update(t)
	}
	return nil
}

// mayChange reports whether a token may change its behaviour. A refusal begins only while the other service can show whether
// it is affected.
func (ts *tokens) mayChange(t *token) bool {
	if t.behaviour != fine {
		return true
	}
	for _, other := range ts.all {
		if other.behaviour != fine || other.restoredAt > 0 {
			return false
		}
	}
	return true
}

func (ts *tokens) change(t *token, next behaviour) {
	ts.begin(&t.neighbor, next)
	t.isApplied = false
	t.mustFollow = false
	t.forbidden = ""
}

// apply takes one step from the token that the servers have to the one that its behaviour requires. A token is replaced, not
// updated. Its successor has the same secret and another accessor ID, so a late deletion cannot hit that.
func (ts *tokens) apply(t *token) {
	var current struct {
		AccessorID        string
		ServiceIdentities []struct{}
	}
	status, text := ts.requestAtLeader(http.MethodGet, "/v1/acl/token/self?consistent&token="+t.secret, "")
	var have behaviour
	switch {
	case status == http.StatusForbidden && strings.Contains(text, "not found"):
		have = refusing
	case status != http.StatusOK || json.Unmarshal([]byte(text), &current) != nil:
		return
	case len(current.ServiceIdentities) == 0:
		have = failing
	default:
		have = fine
	}

	switch {
	case have == t.behaviour:
		ts.markApplied(t)
		return
	case have != refusing:
		status, _ = ts.requestAtLeader(http.MethodDelete, "/v1/acl/token/"+current.AccessorID, "")
	case t.behaviour == failing:
		status, _ = ts.requestAtLeader(http.MethodPut, "/v1/acl/token", fmt.Sprintf(`{"SecretID": %q}`, t.secret))
	default:
		status, _ = ts.requestAtLeader(http.MethodPut, "/v1/acl/token",
			fmt.Sprintf(`{"SecretID": %q, "ServiceIdentities": [{"ServiceName": %q}]}`, t.secret, t.name))
	}
	t.inDoubt = t.inDoubt || status != http.StatusOK
}

func (ts *tokens) markApplied(t *token) {
	t.isApplied = true
	switch {
	case t.behaviour != fine:
		t.forbidden = fmt.Sprint("refused since ", ts.World.Now())
	case t.registered:
		t.restoredAt = ts.World.Now()
	}
}

func (ts *tokens) register(t *token) {
	definition := fmt.Sprintf(`{"Name": %q, "Check": {"TTL": "8760h", "Status": "passing"}}`, t.name)
	status, _ := ts.Cluster.Request(ts.Agent, http.MethodPut, "/v1/agent/service/register?token="+t.secret, definition)
	t.registered = status == http.StatusOK
}

// checkOnAgent returns the check of a service, and reports whether the agent runs and has it.
func (ts *tokens) checkOnAgent(t *token) (api.HealthCheck, bool) {
	a := ts.Cluster.Process(ts.Agent)
	if a == nil {
		return api.HealthCheck{}, false
	}
	c := findCheck(a.Local().Checks(), t.checkID())
	if c.CheckID == "" { // a faulty disk may have lost it
		t.registered = false
		t.restoredAt = 0
	}
	return c, c.CheckID != ""
}

// update changes the status of a service's check, with the agent's default token. It reports whether that has succeeded.
func (ts *tokens) update(t *token) bool {
	c, ok := ts.checkOnAgent(t)
	if !ok {
		return false
	}
	next := api.HealthPassing
	if c.Status == api.HealthPassing {
		next = api.HealthWarning
	}
	t.updatedAt = ts.World.Now()
	body := fmt.Sprintf(`{"Status": %q, "Output": %q}`, next, t.forbidden)
	status, _ := ts.Cluster.Request(ts.Agent, http.MethodPut, "/v1/agent/check/update/"+t.checkID(), body)
	t.mustFollow = status == http.StatusOK && t.behaviour == fine
	return status == http.StatusOK
}

// check compares the check of a service in the catalog with the one on the agent.
func (ts *tokens) check(t *token) error {
	got, err := ts.checkInCatalog(t.checkID())
	want, ok := ts.checkOnAgent(t)
	now := ts.World.Now()
	switch limit := ts.catchUpLimit(); {
	case err != nil || !ok:
	case t.forbidden != "":
		if got.Output == t.forbidden && !t.inDoubt {
			return fmt.Errorf("an update of %s has reached the catalog, although its token is %s", t.name, t.behaviour)
		}
	case got.Status == want.Status && got.Output == want.Output:
		t.restoredAt = 0
	case t.mustFollow && now-t.updatedAt > promptLimit && ts.calmSince(t.updatedAt):
		return fmt.Errorf("%s has been %s for %v without a fault, but the catalog has the status %q; %s",
			t.name, want.Status, now-t.updatedAt, got.Status, describe([]*neighbor{&ts.all[0].neighbor, &ts.all[1].neighbor}))
	case t.restoredAt > 0 && now-t.restoredAt > limit && ts.hasSmallPool() && ts.calmSince(now-limit):
		return fmt.Errorf("the token of %s has worked again for %v, but the catalog has the status %q with the output %q, want %s with %q",
			t.name, now-t.restoredAt, got.Status, got.Output, want.Status, want.Output)
	}
	return nil
}

func (ts *tokens) catchUpLimit() time.Duration { return ts.Plan.Scenario.Latest(fullSyncLimit) }

func (ts *tokens) hasSmallPool() bool { return len(ts.Plan.MemberNames()) <= smallPool }

// Finish implements Party. The workload of services then requires that the catalog agrees with the agent, within
// recovery.services. If the next full sync may come later than that, an update takes its place.
func (ts *tokens) Finish() (waitsFor string) {
	if ts.finishedAt == 0 {
		ts.finishedAt = ts.World.Now()
	}
	deadline := ts.finishedAt + ts.Plan.Scenario.Recovery.Services.Duration
	for _, t := range ts.all {
		if t.behaviour != fine {
			ts.change(t, fine)
		}
		if !t.isApplied {
			ts.apply(t)
			waitsFor = "the token of " + t.name
			continue
		}
		mayBeLate := t.restoredAt+ts.catchUpLimit() > deadline || !ts.hasSmallPool()
		if t.restoredAt == 0 || !mayBeLate {
			continue
		}
		if ts.update(t) {
			t.restoredAt = 0
		} else {
			waitsFor = "an update of " + t.name
		}
	}
	return waitsFor
}
