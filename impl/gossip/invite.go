package gossip

import (
	"context"
	"time"

	"github.com/hashicorp/memberlist"
)

// An operator may run join at either of two agents. If the other one is a client agent of another cluster, it cannot tell
// that join from the contact of a stranger, which must not move it. So a refused join is followed by an invitation: a
// member list whose only entry has this agent's address and a name that no node can have. The entry is dead, so agents of
// earlier releases ignore it.
const invitationName = "/invitation"

const (
	inviteAttempts = 4
	invitePause    = time.Second // for the invited agent to decide
)

// Invite is Join at an operator's request. If that fails at a client agent, Invite asks it to move to this agent's
// cluster, and waits a few seconds for that. The client agent decides; see Stranger.
func (p *Pool) Invite(ctx context.Context, addresses []string) (int, error) {
	for attempt := 1; ; attempt++ {
		n, err := p.Join(ctx, addresses)
		if err == nil || attempt == inviteAttempts || !p.sendInvitations(ctx, addresses) {
			return n, err
		}
		select {
		case <-ctx.Done():
			return n, err
		case <-time.After(invitePause):
		}
	}
}

// sendInvitations invites the agents at the addresses, and reports whether a client agent is among them.
func (p *Pool) sendInvitations(ctx context.Context, addresses []string) (invited bool) {
	self := p.serf.LocalMember()
	invitation := []listEntry{{
		Name: invitationName, Addr: self.Addr, Port: self.Port, State: memberlist.StateDead,
		Vsn: []uint8{self.ProtocolMin, self.ProtocolMax, self.ProtocolCur, self.DelegateMin, self.DelegateMax, self.DelegateCur},
	}}
	for _, a := range addresses {
		targets, _ := p.resolve(ctx, a) // Join has reported the error
		for _, target := range targets {
			ctx, cancel := context.WithTimeout(ctx, invitePause) // Join may have waited for this address already
			members, err := p.fetchMembers(ctx, target, invitation)
			cancel()
			invited = invited || err == nil && !p.sighting(target, members).IsServer
		}
	}
	return invited
}

// acceptInvitation reports whether a member list is an invitation, and passes it on if so.
func (a *admission) acceptInvitation(nodes []*memberlist.Node) bool {
	if len(nodes) != 1 || nodes[0].Name != invitationName {
		return false
	}
	a.clusters.meet(Stranger{Address: nodes[0].Address(), Invites: true})
	return true
}
