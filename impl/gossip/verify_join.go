package gossip

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/serf/serf"

	"tribune/impl/api"
)

// memberlist's join succeeds once the joining agent has accepted the peer's member list. It does not tell whether the
// peer has accepted the agent. Nor does gossip refuse a second agent with a node ID that is in use: it cannot tell the
// original from the clone, so the leader keeps one out of the catalog. VerifyJoin finds both for an operator's join.

const (
	// A peer sends its list before it merges the one that it has received, so a list may be too early to have the agent.
	verifyAttempts = 4
	verifyPause    = 500 * time.Millisecond
)

// errNotListed is wrapped by the error for an agent that is refused for a reason that only the other side knows.
var errNotListed = errors.New("its log says why; check serf_lan_allowed_cidrs or serf_wan_allowed_cidrs there")

// VerifyJoin returns an error unless, after a successful Join of an address, this agent and one at that address have
// admitted each other. before is the result of Members before the Join.
func (p *Pool) VerifyJoin(ctx context.Context, address string, before []api.Member) error {
	targets, err := p.resolve(ctx, address)
	if err != nil {
		return err
	}
	known := slices.DeleteFunc(p.members(), func(m serf.Member) bool {
		_, found := slices.BinarySearchFunc(before, m.Name, func(b api.Member, name string) int {
			return strings.Compare(b.Name, name)
		})
		return !found
	})
	var failures joinErrors
	for _, target := range targets {
		err := p.verifyPeer(ctx, target, known)
		for attempt := 1; attempt < verifyAttempts && errors.Is(err, errNotListed); attempt++ {
			select {
			case <-ctx.Done():
				return ctx.Err()
			case <-time.After(verifyPause):
			}
			err = p.verifyPeer(ctx, target, known)
		}
		if err == nil {
			return nil
		}
		failures = append(failures, err)
	}
	return fmt.Errorf("joining %s: %w", address, failures)
}

// verifyPeer asks the agent at target for its members, and checks both directions of the join. known are the members
// that this agent had before the join: a conflict between the peer's own members is no fault of the join.
func (p *Pool) verifyPeer(ctx context.Context, target string, known []serf.Member) error {
	listed, err := p.fetchMembers(ctx, target, nil)
	if err != nil {
		return err
	}
	var theirs []serf.Member
	for _, m := range listed {
		theirs = append(theirs, *m)
	}
	if err := p.checkAdmitted(p.serf.LocalMember(), theirs, theirs, "the agent at "+target); err != nil {
		return err
	}
	i := slices.IndexFunc(theirs, func(m serf.Member) bool { return m.Status == serf.StatusAlive && address(m) == target })
	if i < 0 {
		return nil // the peer advertises another address, so it cannot be told from its members
	}
	return p.checkAdmitted(theirs[i], known, p.serf.Members(), "this agent")
}

// checkAdmitted returns an error if one of rivals has the node ID or the name of m, or if members, which is the list
// of lister, lacks that name. A rival that does not respond is no conflict: m takes its place once it has failed, as
// after a restart with another address.
func (p *Pool) checkAdmitted(m serf.Member, rivals, members []serf.Member, lister string) error {
	for _, rival := range rivals {
		if err := conflict(m, rival); err != nil && p.responds(rival) {
			return err
		}
	}
	if !slices.ContainsFunc(members, func(listed serf.Member) bool { return listed.Name == m.Name }) {
		return fmt.Errorf("%s has not admitted member '%s' at %s: %w", lister, m.Name, address(m), errNotListed)
	}
	return nil
}

// conflict returns an error if two agents of a datacenter share a node ID, or a name. The catalog ignores a name's case.
func conflict(m, rival serf.Member) error {
	id := m.Tags[tagID]
	switch {
	case address(m) == address(rival) || m.Tags[tagDatacenter] != rival.Tags[tagDatacenter]:
		return nil
	case id != "" && strings.EqualFold(id, rival.Tags[tagID]):
		return fmt.Errorf("member '%s' at %s has conflicting node ID '%s' with member '%s' at %s: stop the clone, "+
			"and start it with an empty data directory and without that node_id",
			m.Name, address(m), id, rival.Name, address(rival))
	case strings.EqualFold(m.Name, rival.Name):
		return fmt.Errorf("member '%s' at %s has the name of member '%s' at %s: start one of them with another node_name",
			m.Name, address(m), rival.Name, address(rival))
	}
	return nil
}
