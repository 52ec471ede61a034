package client

import (
	"slices"
	"time"

	"tribune/impl/api/clusterid"
	"tribune/impl/client/census"
)

// A client agent stays in its cluster while that works, unless its retry_join is changed. If its cluster is down, it goes
// to one that works, and returns when its own is back. docs/reference/agent.md has the outcomes.

// outageGrace is how long a cluster must be down before its agents leave it. A restart or an election must not hand them
// to a cluster that has taken over one of the addresses.
const outageGrace = 30 * time.Second

// A situation is what an agent knows when it has met another cluster.
type situation struct {
	affiliation
	running census.Result
	// named are the clusters to which retry_join or an operator's join leads.
	named []clusterid.ID
	// redirected is set if retry_join has been changed, and no longer leads to the agent's cluster.
	redirected bool
	// byOperator is set during an operator's join. The operator has seen that the servers are down.
	byOperator bool
	// downFor is how long the agent's cluster has been down, if it is.
	downFor time.Duration
}

// A reason says why an agent moves.
type reason string

const (
	hadNone     reason = "it had no cluster"
	wasSent     reason = "its new retry_join, or a join, leads there"
	isBack      reason = "its former cluster works again"
	isRecovered reason = "its cluster has been recovered"
	isDown      reason = "its cluster is down"
)

// choose returns the cluster to which the agent should belong. The reason is "" if that is its own.
func (s situation) choose() (clusterid.ID, reason) {
	own := s.running.Find(s.Cluster)
	for _, other := range s.running {
		if other.ID == own.ID {
			continue
		}
		if why := s.attraction(own, other); why != "" {
			return other.ID, why
		}
	}
	return own.ID, ""
}

// attraction returns the reason to go from the agent's own cluster to another, or "" if there is none.
func (s situation) attraction(own, other census.Cluster) reason {
	isNamed := slices.Contains(s.named, other.ID)
	isAwaited := s.indexOfAwaited(other.ID) >= 0
	isRelated := own.ID.Related(other.ID)
	isSuccessor := isRelated && other.Era >= s.Era && !slices.Contains(s.Branches, other.ID)
	ownIsSilent := len(own.Servers) == 0
	// A forgotten server that boots again must not empty the larger cluster that has replaced it.
	ownIsStronger := own.Works && !isRelated && len(own.Servers) > len(other.Servers)
	switch {
	case isNamed && s.redirected: // it has restarted with a retry_join that leads only there
		return wasSent
	case isAwaited && other.Works && !ownIsStronger: // the cluster that it left during an outage works again
		return isBack
	case own.Works || !isNamed && !isRelated: // it stays in a cluster that works, and follows no stranger
		return ""
	case !own.ID.Known(): // it is new
		return hadNone
	case ownIsSilent && isNamed && s.byOperator: // an operator's join needs no grace period
		return wasSent
	case isSuccessor && ownIsSilent: // its cluster has been recovered
		return isRecovered // without waiting for its leader, since lost servers may return soon
	case !other.Works: // it would gain nothing
		return ""
	case isSuccessor && s.downFor >= outageGrace: // lost servers still respond, but have no leader
		return isRecovered
	case s.downFor >= outageGrace || ownIsSilent && s.hasAllAddresses(other): // its cluster is down, or was replaced in place
		return isDown
	}
	return ""
}

// hasAllAddresses reports whether another cluster has replaced each server of the agent's in place. They cannot be
// restarting then.
func (s situation) hasAllAddresses(other census.Cluster) bool {
	isFree := func(address string) bool { return !slices.Contains(other.Servers, address) }
	return len(s.ServerAddresses) > 0 && !slices.ContainsFunc(s.ServerAddresses, isFree)
}

// indexOfAwaited returns the place in Awaited of a cluster, or of the one from which it has been recovered, or else -1.
func (a affiliation) indexOfAwaited(id clusterid.ID) int {
	maySucceed := !slices.Contains(a.Branches, id)
	return slices.IndexFunc(a.Awaited, func(awaited clusterid.ID) bool {
		return awaited == id || maySucceed && awaited.Related(id)
	})
}

// moved returns the affiliation after a move to another cluster.
func (a affiliation) moved(to clusterid.ID, why reason) affiliation {
	switch why {
	case wasSent:
		a.Awaited = nil
		a.JoinAddresses = nil
	case isBack:
		a.Awaited = a.Awaited[:a.indexOfAwaited(to)]
	case isRecovered:
		a.Awaited = slices.DeleteFunc(a.Awaited, to.Related)
	case isDown:
		a.Awaited = remember(a.Awaited, a.Cluster)
	}
	if a.Cluster.Related(to) {
		a.Branches = remember(a.Branches, a.Cluster)
	}
	a.Cluster = to
	a.Era = 0
	a.ServerAddresses = nil
	return a
}
