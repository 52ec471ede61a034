package leader

import (
	"context"
	"time"

	"tribune/impl/api"
	"tribune/impl/fsm"
	"tribune/impl/fsm/catalog"
)

const (
	minCriticalLimit = time.Minute // shortest time limit, as in Consul's agents
	recordsPerLimit  = 8           // the elapsed time is recorded at most this many times per time limit
)

// criticalServices removes services with a check that has been critical for longer than the limit in its
// definition in the catalog. It is meant for services without an agent: agents remove their own.
//
// The leader measures the time with its own clock from when it first saw the critical state, and records the
// elapsed time whenever it has grown by at least an eighth of the limit. The next leader continues from there.
// So a change of leaders delays a removal by at most an eighth of the limit plus this duty's interval plus the
// time without a leader, and never makes it early.
type criticalServices struct {
	*Duties
	checks criticalChecks
}

// criticalChecks holds the critical checks that the leader has observed.
type criticalChecks map[checkKey]observation

type checkKey struct{ node, check string }

// observation is a check's recorded CriticalTime, and the local time to which it applies.
type observation struct {
	critical api.CriticalTime
	at       time.Time
}

func newCriticalServices(d *Duties) *criticalServices {
	return &criticalServices{Duties: d, checks: criticalChecks{}}
}

// remove records how long checks have been critical, and removes services that reached their limit.
func (s *criticalServices) remove(ctx context.Context) (done bool) {
	all, err := catalog.CriticalChecks(s.State.Read())
	if err != nil {
		s.Logger.Error("could not read the critical checks", "error", err)
		return false
	}
	now := time.Now()
	updates := s.checks.updates(all, now)
	if len(updates) == 0 {
		return true
	}
	for _, u := range updates {
		if u.Over {
			s.Logger.Info("deregistering a service whose check was critical for too long", "node", u.Node, "check",
				u.CheckID, "critical", u.CriticalTime.Lasted)
		}
	}
	if err := s.commit(ctx, fsm.CriticalTimeType, api.CriticalTimeRequest{Notes: updates}); err != nil {
		if ctx.Err() == nil {
			s.Logger.Warn("could not record critical checks, retrying", "error", err)
		}
		return false
	}
	s.checks.markRecorded(updates, now)
	return true
}

// updates compares all critical checks with the observed ones and returns the updates to record.
func (c criticalChecks) updates(all []api.HealthCheck, now time.Time) []api.CriticalTimeNote {
	var updates []api.CriticalTimeNote
	present := map[checkKey]bool{}
	for _, check := range all {
		key := checkKey{check.Node, check.CheckID}
		present[key] = true
		if c[key].critical != check.CriticalTime {
			c[key] = observation{check.CriticalTime, now}
		}
		limit := max(time.Duration(check.Definition.DeregisterCriticalServiceAfter), minCriticalLimit)
		update := api.CriticalTimeNote{Node: check.Node, CheckID: check.CheckID, CriticalTime: check.CriticalTime}
		elapsed := now.Sub(c[key].at)
		update.CriticalTime.Lasted += elapsed
		if update.Over = update.CriticalTime.Lasted >= limit; update.Over || elapsed >= limit/recordsPerLimit {
			updates = append(updates, update)
		}
	}
	for key := range c {
		if !present[key] {
			delete(c, key)
		}
	}
	return updates
}

// markRecorded stores recorded updates, with the time to which they apply.
func (c criticalChecks) markRecorded(updates []api.CriticalTimeNote, at time.Time) {
	for _, u := range updates {
		c[checkKey{u.Node, u.CheckID}] = observation{u.CriticalTime, at}
	}
}
