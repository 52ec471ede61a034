package gossip

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/serf/serf"

	"tribune/impl/api"
)

// serf's own removal of a member falls short in two ways. It treats a member that has only just died like a live one,
// which it shows as leaving, or with prune forgets for good: memberlist reports a join only for a member that it
// considered dead. And it has no effect on an agent that started after the member failed, which may be the leader.
// So a removal here waits for the member's failure, and is also sent to the servers as a query.

const (
	removalQueryName = "tribune:remove"
	removalPings     = 3 // unanswered pings after which a member that is listed as alive is expected to fail
	// removalLifetime is how long a removal waits for the member's failure, which takes up to three minutes in a WAN
	// pool, and how long Unlisted reports it.
	removalLifetime     = 10 * time.Minute
	removalPollInterval = time.Second
)

// removal is an operator's request to remove a member, and the payload of its query.
type removal struct {
	Name  string
	Tags  map[string]string // those that identify the member's node and raft server
	Prune bool

	expires time.Time
}

// removals holds the removals that have reached this agent.
type removals struct {
	queue chan removal                  // read by completeRemovals
	done  func(name string, prune bool) // see Config.ServerRemoved

	mu       sync.Mutex
	unlisted map[string]removal // of members that this agent did not list, by name
}

// ErrUnknownMember is wrapped by the error of Remove for a name that this agent does not list. The text is Consul's.
var ErrUnknownMember = errors.New("agent: No node found")

// Remove moves a member that is down to "left"; with prune it removes the member. If the member is still listed as
// alive, Remove pings it. One that responds stays; any other is removed in the background, as soon as gossip has
// declared it failed. It is an error if the name is unknown.
func (p *Pool) Remove(name string, prune bool) error {
	m, listed := p.find(name)
	if !listed {
		return fmt.Errorf("%w with name '%s'", ErrUnknownMember, name)
	}
	if p.responds(m) {
		p.log.Warn("not removing a member: it is alive", "member", name)
		return nil
	}
	r := removal{Name: name, Prune: prune, Tags: map[string]string{}}
	for _, tag := range []string{tagDatacenter, tagRole, tagID, tagServerID, tagPort} {
		r.Tags[tag] = m.Tags[tag]
	}
	if err := p.announceRemoval(r); err != nil {
		return fmt.Errorf("tell the servers to remove %s: %w", name, err)
	}
	if isDown(m) {
		return p.markLeft(r)
	}
	if !p.removals.enqueue(r) {
		return fmt.Errorf("agent: too many removals are pending; try again when '%s' is listed as failed", name)
	}
	return nil
}

// RemoveUnlisted asks the servers to remove the agent of a node that this agent does not list. They keep it if it is alive.
func (p *Pool) RemoveUnlisted(node api.Node) error {
	r := removal{Name: node.Node, Tags: map[string]string{tagDatacenter: p.admission.clusters.datacenter, tagID: node.ID}}
	if err := p.announceRemoval(r); err != nil {
		return fmt.Errorf("tell the servers to remove %s: %w", node.Node, err)
	}
	return nil
}

// RemoveLater is like Remove, but works entirely in the background and does not tell the servers.
func (p *Pool) RemoveLater(name string, prune bool) {
	if !p.removals.enqueue(removal{Name: name, Prune: prune}) {
		p.log.Warn("not removing a member: too many removals are pending", "member", name)
	}
}

// Unlisted returns the members that were recently removed at another agent and that Members does not list, sorted by
// name. They have the status "left" and no address.
func (p *Pool) Unlisted() []api.Member {
	p.removals.mu.Lock()
	defer p.removals.mu.Unlock()
	if len(p.removals.unlisted) == 0 {
		return nil
	}
	for _, m := range p.ownMembers() {
		delete(p.removals.unlisted, m.Name)
	}
	maps.DeleteFunc(p.removals.unlisted, func(_ string, r removal) bool { return time.Now().After(r.expires) })
	var members []api.Member
	for _, name := range slices.Sorted(maps.Keys(p.removals.unlisted)) {
		members = append(members, api.Member{Name: name, Tags: p.removals.unlisted[name].Tags, Status: StatusLeft})
	}
	return members
}

func (p *Pool) announceRemoval(r removal) error {
	payload, err := p.codec.Encode(r)
	if err != nil {
		return err
	}
	_, err = p.serf.Query(removalQueryName, payload, &serf.QueryParam{FilterTags: map[string]string{tagRole: roleServer}})
	return err
}

// receiveRemoval queues the removal in a query. It ignores other queries.
func (p *Pool) receiveRemoval(q *serf.Query) {
	if q.Name != removalQueryName {
		return
	}
	var r removal
	if err := p.codec.Decode(q.Payload, &r); err != nil || !p.removals.enqueue(r) {
		p.log.Warn("dropped a request to remove a member", "from", q.SourceNode(), "error", err)
	}
}

// enqueue passes r to completeRemovals. It returns false if the queue is full.
func (rs *removals) enqueue(r removal) bool {
	r.expires = time.Now().Add(removalLifetime)
	select {
	case rs.queue <- r:
		return true
	default:
		return false
	}
}

// completeRemovals carries out the queued removals, until ctx ends.
func (p *Pool) completeRemovals(ctx context.Context) {
	var waiting []removal
	for {
		var poll <-chan time.Time
		if len(waiting) > 0 {
			poll = time.After(removalPollInterval)
		}
		select {
		case <-ctx.Done():
			return
		case r := <-p.removals.queue:
			if !p.tryRemoval(r) {
				waiting = append(waiting, r)
			}
		case <-poll:
			waiting = slices.DeleteFunc(waiting, func(r removal) bool { return ctx.Err() != nil || p.tryRemoval(r) })
		}
	}
}

// tryRemoval removes a member if it is down. It returns false if it is too early to tell.
func (p *Pool) tryRemoval(r removal) (settled bool) {
	m, listed := p.find(r.Name)
	switch {
	case !listed:
		p.removals.mu.Lock()
		p.removals.unlisted[r.Name] = r
		p.removals.mu.Unlock()
		p.notifyChanged()
	case !isDown(m):
		// One ping, since this is repeated. A member that responds has restarted, or was only slow.
		if m.Status == serf.StatusAlive && p.ping(m) || time.Now().After(r.expires) {
			p.log.Warn("not removing a member: it is alive", "member", r.Name)
			return true
		}
		return false
	case m.Status == serf.StatusFailed || r.Prune:
		if err := p.markLeft(r); err != nil {
			p.log.Warn("could not announce the removal of a member", "member", r.Name, "error", err)
		}
	}
	if p.removals.done != nil && r.Tags[tagRole] == roleServer {
		p.removals.done(r.Name, r.Prune)
	}
	return true
}

// markLeft has serf remove a member that is down.
func (p *Pool) markLeft(r removal) error {
	if r.Prune {
		return p.serf.RemoveFailedNodePrune(r.Name)
	}
	return p.serf.RemoveFailedNode(r.Name)
}

func (p *Pool) find(name string) (m serf.Member, listed bool) {
	for _, m := range p.ownMembers() {
		if m.Name == name {
			return m, true
		}
	}
	return serf.Member{}, false
}

func isDown(m serf.Member) bool { return m.Status == serf.StatusFailed || m.Status == serf.StatusLeft }

// responds reports whether a member is listed as alive and responds to one of a few pings.
func (p *Pool) responds(m serf.Member) bool {
	for i := 0; i < removalPings && m.Status == serf.StatusAlive; i++ {
		if p.ping(m) {
			return true
		}
	}
	return false
}

// ping reports whether a member is this agent, or responds to a ping within memberlist's probe timeout.
func (p *Pool) ping(m serf.Member) bool {
	if m.Name == p.admission.self && address(m) == p.self { // a namesake is another agent
		return true
	}
	_, err := p.serf.Memberlist().Ping(m.Name, &net.UDPAddr{IP: m.Addr, Port: int(m.Port)})
	return err == nil
}
