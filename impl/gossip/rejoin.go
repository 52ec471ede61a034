package gossip

import (
	"context"
	"math/rand/v2"
	"net"
	"slices"
	"strconv"
	"time"

	"github.com/hashicorp/serf/serf"
)

// After a start, an agent tries to reach the members that it knew, at once and then at growing
// intervals, until it has met each of them or they are due for removal. One member is not enough:
// after an outage of all agents, two groups that were started separately would never meet.
const (
	firstPause = time.Second
	longPause  = 30 * time.Second // serf's own interval for failed members
)

// An agent that left and returned repeats its announcement a few times, at growing intervals. serf
// remembers for five minutes that an unknown member left, and may then show it as leaving forever,
// though it is alive (hashicorp/serf#662). The reason is the Lamport time of the first
// announcement: it was too low, since the agent had not yet heard of its own leave.
const (
	firstWord = 15 * time.Second
	lastWord  = 5 * time.Minute
)

// crowd is the threshold, in members, above which a pool is large, as in memberlist's pushPullScale. If many agents
// start at once, the messages and the work of a large pool would grow with the square of their number. So a new
// agent does not repeat its announcement, and one that was a member before repeats it once, unless it left: its file
// of members says so, or another member when it joins. And one report stands for all changes of members within a time
// of gatherPerMember for each member. The file of members is written even less often.
const (
	crowd           = 32
	gatherPerMember = time.Millisecond
	savePerMember   = 50 * gatherPerMember
)

// maintain updates the file of members, tries to reach the lost ones, and repeats the agent's
// announcement.
func (p *Pool) maintain(ctx context.Context, lost []string) {
	start := time.Now()
	known := len(lost) > 0 // other members may remember this agent, which an operator may have removed
	pause := firstPause
	next := time.NewTimer(0)
	defer next.Stop()
	word := time.NewTimer(firstWord)
	defer word.Stop()
	var save <-chan time.Time // nil: members of a large pool have not changed since the file was written
	for {
		select {
		case <-ctx.Done():
			return
		case <-p.wake:
			if n := p.serf.Memberlist().NumMembers(); n > crowd {
				p.large.Store(true)
				p.admission.remember()
				if save == nil {
					save = time.After(time.Duration(n) * savePerMember)
				}
				continue
			}
		case <-save:
			save = nil
		case <-next.C:
			p.joinLost(ctx, lost)
			next.Reset(pause + rand.N(pause/4))
			pause = min(2*pause, longPause)
		case <-word.C:
			small := p.serf.Memberlist().NumMembers() <= crowd
			again := small || p.peers.left || p.admission.returned.Load()
			if again || known {
				p.announce()
			}
			if age := time.Since(start); again && age < lastWord {
				word.Reset(age)
			}
		}
		if time.Since(start) > p.reconnect {
			lost = nil
		}
		members := p.members()
		if len(lost) > 0 {
			lost = without(lost, append(addresses(members), p.self))
		}
		if len(lost) == 0 {
			next.Stop()
		}
		if err := p.peers.save(append(p.expected(members), lost...)); err != nil {
			p.log.Warn("could not save the addresses of the members", "error", err)
		}
	}
}

// joinLost tries to join each of the lost members. Members learn of each other, so members that have
// appeared meanwhile need no call.
func (p *Pool) joinLost(ctx context.Context, lost []string) {
	for _, a := range lost {
		if ctx.Err() != nil {
			return
		}
		if a == p.self || slices.Contains(addresses(p.serf.Members()), a) {
			continue
		}
		if _, err := p.serf.Join([]string{a}, true); err != nil {
			p.log.Info("a member from the last run does not answer", "address", a, "error", err)
		}
	}
}

// announce joins an existing member. Both exchange their Lamport times, and serf then announces
// this agent to all members, with a later time than both.
func (p *Pool) announce() {
	there := addresses(slices.DeleteFunc(p.members(), func(m serf.Member) bool {
		return m.Status != serf.StatusAlive || address(m) == p.self
	}))
	if len(there) == 0 {
		return
	}
	// Events fired meanwhile are not old: ignoring them would also lose the next ones.
	if _, err := p.serf.Join(there[rand.IntN(len(there)):][:1], false); err != nil {
		p.log.Info("a member does not answer", "error", err)
	}
}

// expected lists the addresses of the other members that are alive or may return: failed ones, but
// not members that left.
func (p *Pool) expected(members []serf.Member) []string {
	found := make([]string, 0, len(members))
	for _, m := range members {
		if m.Status != serf.StatusAlive && m.Status != serf.StatusFailed {
			continue
		}
		if a := address(m); a != p.self {
			found = append(found, a)
		}
	}
	return found
}

func addresses(members []serf.Member) []string {
	all := make([]string, len(members))
	for i, m := range members {
		all[i] = address(m)
	}
	return all
}

func address(m serf.Member) string {
	return net.JoinHostPort(m.Addr.String(), strconv.Itoa(int(m.Port)))
}

func without(list, drop []string) []string {
	var rest []string
	for _, a := range list {
		if !slices.Contains(drop, a) {
			rest = append(rest, a)
		}
	}
	return rest
}
