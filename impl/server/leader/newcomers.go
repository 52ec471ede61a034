package leader

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"tribune/impl/api"
	"tribune/impl/fsm/catalog"
	"tribune/impl/gossip"
)

// newcomerWait is how long the leader waits for a new member to register itself. Then the leader registers it
// without its metadata.
const newcomerWait = retryPause

// newcomers are live members, other than this server, that the last sync did not find in the catalog. A node should
// enter the catalog with both its metadata, which its agent sends, and its serfHealth check, which the leader adds.
type newcomers struct {
	mu     sync.Mutex
	byName map[string]newcomer
	failed map[string]api.Member // the members that had failed at the last sync, by folded name
}

type newcomer struct {
	member api.Member
	since  time.Time
}

// filterNewcomers records which members are newcomers. It returns members without the newcomers that still have
// time to register themselves. There are no newcomers if d.Node is nil.
func (d *Duties) filterNewcomers(members []api.Member, nodes map[string]api.Node) (rest []api.Member) {
	d.newcomers.mu.Lock()
	defer d.newcomers.mu.Unlock()
	previous := d.newcomers.byName
	d.newcomers.byName = map[string]newcomer{}
	d.newcomers.failed = map[string]api.Member{}
	for _, m := range members {
		_, known := nodes[fold(m.Name)]
		if m.Status == gossip.StatusFailed {
			d.newcomers.failed[fold(m.Name)] = m
		}
		if d.Node != nil && !known && m.Status == gossip.StatusAlive && m.Name != d.NodeName {
			since := cmp.Or(previous[m.Name].since, time.Now())
			d.newcomers.byName[m.Name] = newcomer{m, since}
			if time.Since(since) < newcomerWait {
				continue
			}
		}
		rest = append(rest, m)
	}
	return rest
}

// Register passes a client's registration to commit. If it has the name and ID of a newcomer that is still not in
// the catalog, Register adds the serfHealth check.
func (d *Duties) Register(r api.RegisterRequest, commit func(api.RegisterRequest) error) error {
	d.newcomers.mu.Lock()
	n, ok := d.newcomers.byName[r.Node]
	d.newcomers.mu.Unlock()
	defer d.NodeWritten(r.Node)
	if !ok || r.ID != n.member.Tags["id"] {
		return commit(r)
	}
	if node, _, err := d.findNode(r.Node); node != nil || err != nil {
		return commit(r)
	}
	entry := d.registration(n.member)
	r.Checks = append(slices.Clip(r.Checks), *entry.Check)
	if err := commit(r); err != nil {
		return err
	}
	if entry.Service != nil {
		// Let syncCatalog add a server's service, since the client may lack the permission.
		d.MembersChanged(d.Server.Members())
	} else {
		d.Logger.Info("member joined, marking health alive", "member", r.Node)
	}
	return nil
}

// NodeWritten must be called after a client has written a node. It makes the next sync due if the node's check is wrong in a way
// that should not wait.
func (d *Duties) NodeWritten(name string) {
	d.newcomers.mu.Lock()
	m, hasFailed := d.newcomers.failed[fold(name)]
	_, isNewcomer := d.newcomers.byName[name]
	d.newcomers.mu.Unlock()
	if !hasFailed && !isNewcomer {
		return
	}
	// After an error, the next periodic sync reports it.
	tx := d.State.Read()
	check, _ := catalog.FindCheck(tx, name, api.SerfCheckID)
	if isNewcomer {
		if check == nil { // a sync has noticed the member only while its registration was being committed
			makeDue(d.catalogDue)
		}
		return
	}
	// If the client has brought back the deregistered node of a failed agent, its services must not pass meanwhile.
	isOfMember, _ := hasNodeOf(tx, api.RegisterRequest{ID: m.Tags["id"], Node: m.Name})
	isCritical := check != nil && check.Status == api.HealthCritical
	if isOfMember && !isCritical {
		makeDue(d.catalogDue)
	}
}
