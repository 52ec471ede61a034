package observer

import (
	"errors"
	"fmt"
	"time"

	"tribune/impl/api"
	"tribune/impl/fsm/catalog"
	"tribune/impl/fsm/session"
	"tribune/impl/store"
	"tribune/scenarios/workload/meter"
)

const (
	// leaderInterval is the interval at which followCatalog looks for a new leader, and for sessions that expired.
	leaderInterval = 200 * time.Millisecond
	// earlierInterval is the interval at which it copies the state of a leader of the earlier release, which cannot be
	// watched.
	earlierInterval = 2 * time.Second
)

// followCatalog reads the leader's state after each change of a check, since a false failure may last only for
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
			changed = o.readState(name, current.Server().ReadState())
		} else if earlier := c.Process(name); earlier != nil {
			wait = earlierInterval
			if _, tx, err := earlier.State(); err == nil { // the monitor reports an error
				o.readState(name, tx)
			}
		}
		select {
		case <-changed:
		case <-time.After(wait):
		}
	}
}

// readState passes a leader's state to the meter, and returns a channel that is closed when a check changes.
func (o *Observer) readState(leader string, tx *store.Txn) (changed <-chan struct{}) {
	watches := store.WatchSet{}
	if err := errors.Join(o.readCatalog(tx, watches), o.readSessions(tx)); err != nil {
		o.fail(leader, err)
	}
	for channel := range watches { // there is one
		changed = channel
	}
	return changed
}

func (o *Observer) fail(leader string, err error) {
	if o.err == nil {
		o.err = fmt.Errorf("read the state of %s at %v: %w", leader, o.cluster.World.Now(), err)
	}
}

// readCatalog passes the members' health to the meter.
func (o *Observer) readCatalog(tx *store.Txn, watches store.WatchSet) error {
	index, err := catalog.WatchChecks(tx, watches)
	if err != nil || index <= o.catalogIndex { // a new leader may not have applied what the old one had
		return err
	}
	o.catalogIndex = index
	now := o.cluster.World.Now()
	for member, name := range o.names {
		l, err := listing(tx, o.cluster.NodeName(name), o.cluster.AddressOf(name))
		if err != nil {
			return err
		}
		o.Meter.SetListing(now, member, l)
		exists, err := hasNode(tx, o.cluster.NodeName(name), l)
		if err != nil {
			return err
		}
		o.Meter.SetNode(now, member, exists)
	}
	return nil
}

// hasNode reports whether the catalog has a node with this listing.
func hasNode(tx *store.Txn, node string, l meter.Listing) (bool, error) {
	if l != meter.Unlisted { // saves a lookup for nearly all members
		return true, nil
	}
	found, err := catalog.Find(tx, node)
	if err != nil {
		return false, fmt.Errorf("find the node %s: %w", node, err)
	}
	return found != nil, nil
}

// listing returns what the catalog says about a node, whose machine has this address now.
func listing(tx *store.Txn, node, address string) (meter.Listing, error) {
	check, err := catalog.FindCheck(tx, node, api.SerfCheckID)
	switch {
	case err != nil:
		return meter.Unlisted, fmt.Errorf("find the check %s of %s: %w", api.SerfCheckID, node, err)
	case check == nil:
		return meter.Unlisted, nil
	case check.Status != api.HealthCritical:
		return meter.Alive, nil
	}
	listed, err := catalog.Find(tx, node)
	if err != nil {
		return meter.Unlisted, fmt.Errorf("find the node %s: %w", node, err)
	}
	if listed != nil && listed.Address != address {
		return meter.FailedElsewhere, nil
	}
	return meter.Failed, nil
}

// readSessions shows the meter which sessions exist. It does so even if they have not changed, since a holder reports
// its new session only after the leader has stored it.
func (o *Observer) readSessions(tx *store.Txn) error {
	index, err := session.Index(tx)
	if err != nil || index < o.sessionIndex { // see readCatalog
		return err
	}
	o.sessionIndex = index
	return o.Meter.SetSessions(o.cluster.World.Now(), func(id string) (bool, error) {
		found, err := session.Find(tx, id)
		return found != nil, err
	})
}
