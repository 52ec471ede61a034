package observer

import (
	"time"

	"tribune/impl/api"
	"tribune/impl/catalog"
	"tribune/impl/store"
	"tribune/scenarios/internal/meter"
)

const (
	// leaderInterval is the interval at which followCatalog looks for a new leader.
	leaderInterval = 200 * time.Millisecond
	// earlierInterval is the interval at which it copies the state of a leader of the earlier release, which cannot be
	// watched.
	earlierInterval = 2 * time.Second
)

// followCatalog reads the leader's catalog after each change of a check, since a false failure may last only for
// milliseconds.
func (o *Observer) followCatalog() {
	c := o.cluster
	for !c.Closed() {
		name := c.Leader()
		leader, elected := o.Meter.Index(name)
		if !elected {
			leader = meter.Nobody
		}
		o.Meter.SetLeader(leader)

		wait := leaderInterval
		var changed <-chan struct{}
		if current := c.Agent(name); current != nil {
			changed = o.readCatalog(current.Server().ReadState())
		} else if earlier := c.Process(name); earlier != nil {
			wait = earlierInterval
			if _, tx, err := earlier.State(); err == nil { // the monitor reports an error
				o.readCatalog(tx)
			}
		}
		select {
		case <-changed:
		case <-time.After(wait):
		}
	}
}

// readCatalog passes the members' health to the meter, and returns a channel that is closed when a check changes.
func (o *Observer) readCatalog(tx *store.Txn) (changed <-chan struct{}) {
	watches := store.WatchSet{}
	index, err := catalog.WatchChecks(tx, watches)
	for channel := range watches { // there is one
		changed = channel
	}
	if err != nil || index <= o.catalogIndex { // a new leader may not have applied what the old one had
		return changed
	}
	o.catalogIndex = index
	now := o.cluster.World.Now()
	for member, name := range o.names {
		o.Meter.SetListing(now, member, listing(tx, o.cluster.NodeName(name)))
	}
	return changed
}

func listing(tx *store.Txn, node string) meter.Listing {
	check, err := catalog.FindCheck(tx, node, api.SerfCheckID)
	switch {
	case err != nil || check == nil:
		return meter.Unlisted
	case check.Status == api.HealthCritical:
		return meter.Failed
	}
	return meter.Alive
}
