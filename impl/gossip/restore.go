package gossip

import (
	"context"
	"slices"

	"github.com/hashicorp/memberlist"
	"github.com/hashicorp/serf/serf"
)

// The message that prunes a failed member may reach an agent just after that member has returned. serf then erases the
// live member some seconds later, even if it has objected. memberlist still has the member, and so never reports its
// join again. The leader would deregister the node, and remove a server from the raft group.
//
// So the pool keeps such an erasure from its user, and reports the join to serf itself.

// erasedAlive returns the member of e if serf has erased it although it is not down.
func erasedAlive(e serf.MemberEvent) (m serf.Member, ok bool) {
	if e.Type != serf.EventMemberReap {
		return serf.Member{}, false
	}
	m = e.Members[0] // serf erases one member at a time
	return m, !isDown(m)
}

// restoreLater passes m to restoreMembers. It returns false if the queue is full.
func (p *Pool) restoreLater(m serf.Member) bool {
	select {
	case p.erased <- m:
		return true
	default:
		return false
	}
}

// restoreMembers restores the members that serf has erased alive, until ctx ends.
func (p *Pool) restoreMembers(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case m := <-p.erased:
			p.log.Warn("not removing a member: it is alive", "member", m.Name)
			if err := p.restore(m); err != nil {
				p.log.Error("could not restore a member", "member", m.Name, "error", err)
			}
		}
	}
}

// restore makes serf list a member again, as alive or failed according to memberlist.
func (p *Pool) restore(m serf.Member) error {
	if _, listed := p.find(m.Name); listed { // it has failed and joined again since
		return nil
	}
	tags, err := p.codec.Encode(m.Tags)
	if err != nil {
		return err
	}
	// memberlist's own Node may be read only under its lock.
	node := &memberlist.Node{
		Name: m.Name, Addr: m.Addr, Port: m.Port, Meta: append([]byte{tagMagicByte}, tags...),
		PMin: m.ProtocolMin, PMax: m.ProtocolMax, PCur: m.ProtocolCur,
		DMin: m.DelegateMin, DMax: m.DelegateMax, DCur: m.DelegateCur,
	}
	// memberlist may report a change at any moment, and this report may overwrite it. So repeat until both agree.
	for {
		p.settings.Events.NotifyJoin(node)
		if p.isProbed(m.Name) {
			return nil
		}
		p.settings.Events.NotifyLeave(node)
		if !p.isProbed(m.Name) {
			return nil
		}
	}
}

// isProbed reports whether memberlist has a member as alive or suspect.
func (p *Pool) isProbed(name string) bool {
	return slices.ContainsFunc(p.serf.Memberlist().Members(), func(n *memberlist.Node) bool { return n.Name == name })
}
