package stepwise

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"tribune/scenarios/cluster"
	"tribune/scenarios/internal/invariant"
	"tribune/scenarios/internal/jsondiff"
	"tribune/scenarios/internal/model/apimodel"
	"tribune/scenarios/internal/modellog"
	"tribune/scenarios/internal/steps"
	"tribune/scenarios/spec"
)

// serverModel is the model of the first datacenter's servers, with its position in their log.
type serverModel struct {
	*apimodel.Sequence
	features apimodel.Features
	applied  uint64 // the raft index of the last entry that the model has
	offset   uint64 // by which the API's indexes exceed raft's, after restores
	listed   uint64 // applied at the last call of checkState
}

func newServerModel(s spec.Scenario, epoch time.Time) *serverModel {
	f := apimodel.Features{ACLs: s.HasACLs(), Autopilot: true}
	acl := apimodel.ACLSettings{KeyListPolicy: s.Agent.ACLKeyList, TokenTTL: cluster.TokenTTL}
	return &serverModel{Sequence: apimodel.NewSequence(epoch, f, acl), features: f}
}

// committed returns the commit index of the leader, or 0 if there is none.
func (r *Run) committed() uint64 {
	if leader := r.Process(r.Leader()); leader != nil {
		return leader.Raft().Status().Committed
	}
	return 0
}

// newEntries returns the committed entries that the model lacks. restored says that they complete a restore.
func (r *Run) newEntries(restored bool) ([]apimodel.Entry, error) {
	m := r.servers
	if r.committed() <= m.applied {
		return nil, nil
	}
	known := m.applied
	if restored {
		m.applied, m.offset = 0, 0
	}
	log, err := modellog.Read(r.Monitor, m.applied, restored)
	if err != nil {
		return nil, err
	}
	log, m.applied = log[known-m.applied:], m.applied+uint64(len(log))
	for i := range log {
		log[i].Index += m.offset
	}
	if i := slices.IndexFunc(log, func(e apimodel.Entry) bool { return e.Restored != nil }); i >= 0 {
		m.offset = log[i].Index - (known + uint64(i) + 1)
	}
	return log, nil
}

// advance gives the model the new entries.
func (r *Run) advance(restored bool) error {
	if r.servers == nil {
		return nil
	}
	log, err := r.newEntries(restored)
	if err != nil {
		return err
	}
	return fromModel(r.servers.Advance(log))
}

// settle waits until the reachable servers and the model have applied all committed entries.
func (r *Run) settle() error {
	const limit = 30 * time.Second // a leader backs off for up to 10 s from a follower that was away
	return inOrder(func() error {
		return breaks(invariant.SameAnswer, r.Eventually(limit, func() error {
			committed := r.committed()
			for _, name := range r.Plan.ServerNames() {
				if p := r.Process(name); p != nil && r.Reachable(name) && p.Raft().Status().Applied < committed {
					return fmt.Errorf("%s lags behind after %v, want it to have applied entry %d", name, limit, committed)
				}
			}
			return nil
		}))
	}, func() error { return r.advance(false) })
}

// request takes a step with a request. Unless a model checks it, or the step has a status, that must be 200.
func (r *Run) request(s spec.Step) error {
	response, modelled, err := r.send(s)
	if !strings.HasPrefix(s.HTTP, "GET ") {
		r.records[r.Taken()-1].response = response
	} else if s.Token == "" && modelled {
		r.remember(s.HTTP)
	}
	if s.Save != "" {
		r.Saved[s.Save] = response
		if r.agent != nil && strings.HasPrefix(s.HTTP, "GET /v1/snapshot") {
			r.agent.snapshots[string(response.Body)] = r.agent.dns.Writes
		}
	}
	if err != nil || modelled && s.Status == 0 && s.Want == "" {
		return err
	}
	return response.Meets(s)
}

// send sends a request, and reports whether a model has checked the response.
func (r *Run) send(s spec.Step) (_ steps.Response, modelled bool, _ error) {
	m := r.servers
	if m == nil {
		return r.Send(s), false, nil
	}
	// Other reads must be current even while followers lag.
	prepare := func() error { return r.advance(false) }
	if strings.Contains(s.HTTP, "stale") || s.At != "" && s.Token != "" {
		prepare = r.settle
	}
	if err := prepare(); err != nil {
		return steps.Response{}, true, err
	}
	request, known := m.Parse(apimodel.Text{Line: s.HTTP, Body: s.Body, Token: s.Token})
	if !known {
		response, modelled, err := r.sendToAgent(s)
		if err == nil {
			err = r.advance(restores(s))
		}
		return response, modelled, err
	}
	op, before := apimodel.Op{Request: request, Call: r.World.Now()}, m.Index()
	op.Disturbed = s.Cut == steps.Lost && !strings.HasPrefix(s.HTTP, "GET ") // an agent retries reads
	response := r.Send(s)
	if op.Return = r.World.Now(); response.Status == 0 {
		return response, true, fmt.Errorf("%v, want a response", response)
	}
	op.SetResponse(response.Status, response.Header, response.Body)
	log, err := r.newEntries(false)
	if err == nil {
		err = fromModel(m.Check(op, log))
	}
	if response.Index == 0 && response.Status == http.StatusOK && m.Index() > before && !strings.HasPrefix(s.HTTP, "GET ") {
		response.Index = m.Index()
	}
	return response, true, err
}

func get(target string) spec.Step { return spec.Step{HTTP: "GET " + target} }

// look sends a read that is part of a check, not a step. Its error names the read.
func (r *Run) look(s spec.Step) (steps.Response, error) {
	response, _, err := r.send(s)
	return response, r.in(s, err)
}

// in adds to an error the read in whose response it was found.
func (r *Run) in(s spec.Step, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("then %s at %s: %w", jsondiff.Abbreviate(s.HTTP), r.Resolve(s.At), err)
}

// checkState compares the servers with the model after a step. After a request it reads what the model says has changed,
// and the part of the API that the request was for; after other steps, everything.
func (r *Run) checkState(s spec.Step) error {
	m := r.servers
	if m == nil {
		return nil
	}
	if err := inOrder(func() error { return r.advance(false) }, func() error { return fromModel(m.Overdue(r.World.Now())) }); err != nil {
		return err
	}
	prefix := ""
	if parts := strings.SplitN(s.HTTP, "/", 4); len(parts) > 2 && !disrupts(s) && r.Taken() < r.Plan.Scenario.StepCount() {
		if prefix = "/v1/" + parts[2]; m.listed == m.applied {
			return nil
		}
	}
	m.listed = m.applied
	for _, list := range m.Lists(prefix, m.features, r.World.Now()) {
		if _, err := r.look(spec.Step{HTTP: list.Text().Line}); err != nil {
			return err
		}
	}
	return nil
}
