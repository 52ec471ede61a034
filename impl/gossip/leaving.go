package gossip

import (
	"context"
	"time"

	"github.com/hashicorp/serf/serf"
)

// serf lists a live member as leaving if it has heard of an earlier leave. When the member's join message arrives, serf
// lists it as alive again, but sends no event. So the pool polls each member that somebody has seen as leaving, and sends
// that event itself.

const leavingPollInterval = time.Second

// noteLeaving passes the members that are leaving to watchLeaving.
func (p *Pool) noteLeaving(members []serf.Member) {
	for _, m := range members {
		if m.Status != serf.StatusLeaving {
			continue
		}
		select {
		case p.leaving <- m.Name:
		default: // the next poll finds it
		}
	}
}

// watchLeaving reports the members that are no longer leaving but alive, until ctx ends.
func (p *Pool) watchLeaving(ctx context.Context) {
	wasLeaving := map[string]bool{}
	var poll <-chan time.Time // nil while nobody is leaving
	for {
		select {
		case <-ctx.Done():
			return
		case name := <-p.leaving:
			wasLeaving[name] = true
			if poll == nil {
				poll = time.After(leavingPollInterval)
			}
		case <-poll:
			poll = nil
			for _, m := range p.members() { // notes those that are still leaving again
				if wasLeaving[m.Name] && m.Status == serf.StatusAlive {
					p.reportUpdate(ctx, m)
				}
			}
			clear(wasLeaving)
		}
	}
}

func (p *Pool) reportUpdate(ctx context.Context, m serf.Member) {
	select {
	case <-ctx.Done():
	case p.events <- serf.MemberEvent{Type: serf.EventMemberUpdate, Members: []serf.Member{m}}:
	}
}
