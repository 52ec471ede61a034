package stepwise

import (
	"net/http"
	"slices"
	"strings"
	"time"

	"tribune/scenarios/cluster"
	"tribune/scenarios/model/apimodel"
	"tribune/scenarios/model/jsondiff"
	"tribune/scenarios/model/mismatch"
	"tribune/scenarios/spec"
	"tribune/scenarios/spec/invariant"
	"tribune/scenarios/workload/modellog"
	"tribune/scenarios/workload/steps"
)

// catchUpLimit is the time within which followers get the log. A leader backs off for up to 10 s from one that was away.
const catchUpLimit = 30 * time.Second

// serverModel is the model of the first datacenter's servers, with its position in their log.
type serverModel struct {
	*apimodel.Sequence
	features apimodel.Features
	applied  uint64 // the raft index of the last entry that the model has
	offset   uint64 // by which the API's indexes exceed raft's, after restores
	listed   uint64 // applied at the last call of checkState
}

func newServerModel(s spec.Scenario, epoch time.Time) *serverModel {
	f := apimodel.Features{ACLs: s.HasACLs(), Autopilot: true, Ports: !s.Upgrades(), EmptyForms: !s.Upgrades()}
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
	return inOrder(func() error {
		return breaks(invariant.SameAnswer, r.Eventually(catchUpLimit, func() error {
			committed := r.committed()
			for _, name := range r.Plan.ServerNames() {
				if p := r.Process(name); p != nil && r.Reachable(name) && p.Raft().Status().Applied < committed {
					return mismatch.Got("%s lags behind after %v", name, catchUpLimit).
						Want("it to have applied entry %d", committed)
				}
			}
			return nil
		}))
	}, func() error { return r.advance(false) })
}

// request takes a step with a request. Unless a model checks it, or the step has a status, that must be 200.
func (r *Run) request(s step) error {
	line := steps.LineOf(s.Step)
	response, modelled, err := r.send(s)
	if !line.IsRead() {
		r.records[r.Taken()-1].response = response
	} else if s.Token == "" && modelled {
		r.remember(line)
	}
	if s.Save != "" {
		r.Saved[s.Save] = response
		if r.agent != nil && line.Is(http.MethodGet, steps.SnapshotPath) {
			r.agent.snapshots[string(response.Body)] = r.agent.dns.Writes
		}
	}
	if err != nil || modelled && s.Status == 0 && s.Want == "" {
		return err
	}
	return response.Meets(s.Step)
}

// send sends a request, and reports whether a model has checked the response.
func (r *Run) send(s step) (_ steps.Response, modelled bool, _ error) {
	m := r.servers
	if m == nil {
		return r.Send(s.Step), false, nil
	}
	line := steps.LineOf(s.Step)
	// Other reads must be current even while followers lag.
	prepare := func() error { return r.advance(false) }
	if mayBeStale(line) || s.At != "" && s.Token != "" {
		prepare = r.settle
	}
	if err := prepare(); err != nil {
		return steps.Response{}, true, err
	}
	if s.request == nil {
		response, modelled, err := r.sendToAgent(s.Step)
		if err == nil {
			err = r.advance(restores(s.Step))
		}
		return response, modelled, err
	}
	op, before := apimodel.Op{Request: *s.request, Call: r.World.Now()}, m.Index()
	isRetried := line.IsRead() && spec.DatacenterOf(s.At) == 0
	op.Disturbed = steps.LosesResponse(s.Step) && !isRetried
	response := r.Send(s.Step)
	if op.Return = r.World.Now(); response.Status == 0 {
		return response, true, mismatch.Got("%v", response).Want("a response")
	}
	op.SetResponse(response.Status, response.Header, response.Body)
	if op.Disturbed {
		if err := r.awaitCommit(); err != nil {
			return response, true, err
		}
	}
	log, err := r.newEntries(false)
	if err == nil {
		err = fromModel(m.Check(op, log))
	}
	if response.Index == 0 && response.Status == http.StatusOK && m.Index() > before && !line.IsRead() {
		response.Index = m.Index()
	}
	return response, true, err
}

// awaitCommit waits until the leader has committed its whole log. A write that has failed may take effect until then.
func (r *Run) awaitCommit() error {
	return r.Eventually(catchUpLimit, func() error {
		if leader := r.Process(r.Leader()); leader == nil || leader.Raft().Status().End > r.committed() {
			return mismatch.Got("the log is not committed after %v", catchUpLimit).Want("a leader that commits it")
		}
		return nil
	})
}

// look sends a read that is part of a check, not a step. Its error names the read.
func (r *Run) look(s step) (steps.Response, error) {
	response, _, err := r.send(s)
	return response, r.in(s.Step, err)
}

// in adds to an error the read in whose response it was found.
func (r *Run) in(s spec.Step, err error) error {
	if err == nil {
		return nil
	}
	return mismatch.In(err, "then %s at %s", jsondiff.Abbreviate(s.HTTP), r.Resolve(s.At))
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
	if parts := strings.SplitN(steps.LineOf(s).Path, "/", 4); len(parts) > 2 && !disrupts(s) && r.Taken() < r.Plan.Scenario.StepCount() {
		if prefix = "/v1/" + parts[2]; m.listed == m.applied {
			return nil
		}
	}
	m.listed = m.applied
	for _, list := range m.Lists(prefix, m.features, r.World.Now()) {
		if _, err := r.look(stepOf(list, "")); err != nil {
			return err
		}
	}
	return nil
}
