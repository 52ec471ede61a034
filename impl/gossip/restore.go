package gossip

import (
	"context"
	"slices"
	"time"

	"github.com/hashicorp/memberlist"
	"github.com/hashicorp/serf/serf"
)

// The message that prunes a failed member may reach an agent just after that member has returned. serf then erases the
// live member some seconds later, even if it has objected. memberlist still has the member, and so never reports its
// join again. The leader would deregister the node, and remove a server from the raft group.
//
// So the pool reports the join to serf itself. Its user gets neither the event of the erasure, nor a list from between.
// Then the pool treats the message like its own removal, since this agent may merely have missed the member's failure:
// a member that responds stays, and any other is pruned once it has failed.

const (
	serfPushPullType = 2 // serf's messagePushPullType
	// maxRestorePause ends the growing pauses of completeMembers, which take twice as long together.
	maxRestorePause = 128 * time.Millisecond
)

// statusTimes has the field of serf's messagePushPull that holds the Lamport time of each member's status.
type statusTimes struct {
	StatusLTimes map[string]uint64
}

// erasedAlive returns the member of e if serf has erased it although it is not down.
func erasedAlive(e serf.MemberEvent) (m serf.Member, ok bool) {
	if e.Type != serf.EventMemberReap {
		return serf.Member{}, false
	}
	m = e.Members[0] // serf erases one member at a time
	return m, !isDown(m)
}

// completeMembers returns serf's members. If one is missing that memberlist has, it waits briefly for its restoration.
func (p *Pool) completeMembers() []serf.Member {
	for pause := time.Millisecond; ; pause *= 2 {
		missing := p.serf.Memberlist().NumMembers() // a failure between the two calls only costs a pause
		members := p.serf.Members()
		for _, m := range members {
			if !isDown(m) {
				missing--
			}
		}
		if missing <= 0 || pause > maxRestorePause {
			return members
		}
		time.Sleep(pause)
	}
}

// restoreLater passes m to restoreMembers. It returns false if the queue is full.
func (p *Pool) restoreLater(m serf.Member) bool {
	select {
	case p.erased <- m:
		return true
	default:
		p.log.Warn("removed a live member: too many were pruned at once; restart it", "member", m.Name)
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
			if err := p.restore(m); err != nil {
				p.log.Error("could not restore a member", "member", m.Name, "error", err)
				continue
			}
			p.RemoveLater(m.Name, true)
		}
	}
}

// restore makes serf list a member again, as alive or failed according to memberlist.
func (p *Pool) restore(m serf.Member) error {
	hasRejoined := slices.ContainsFunc(p.serf.Members(), func(other serf.Member) bool { return other.Name == m.Name })
	if hasRejoined {
		return nil
	}
	if err := p.outdateLeaves(m.Name); err != nil {
		return err
	}
	tags, err := p.codec.Encode(m.Tags)
	if err != nil {
		return err
	}
	// The address and the tags in memberlist's own Node may change while they are read.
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

// outdateLeaves gives serf a join of a member at the latest Lamport time, without a broadcast. serf has erased the member's
// time too, and would otherwise apply an old leave message to it, or the same prune again.
func (p *Pool) outdateLeaves(name string) error {
	latest, err := p.latestTime(memberClock)
	if err != nil {
		return err
	}
	state, err := p.codec.Encode(statusTimes{map[string]uint64{name: latest}})
	if err != nil {
		return err
	}
	p.settings.Delegate.MergeRemoteState(append([]byte{serfPushPullType}, state...), false)
	return nil
}

// isProbed reports whether memberlist has a member as alive or suspect.
func (p *Pool) isProbed(name string) bool {
	return slices.ContainsFunc(p.serf.Memberlist().Members(), func(n *memberlist.Node) bool { return n.Name == name })
}
