package replicas

import (
	"maps"

	"tribune/impl/api"
)

// A verdict says whose state counts as the right one.
type verdict struct {
	reference   *participant // one of the majority, or else the leader
	hasMajority bool         // more than half of all voters, skipped ones included, match the reference
	isUnanimous bool         // all servers that were not skipped match the reference
}

// decide returns the verdict on the servers of a round, of which the leader is the first.
func decide(servers []*participant) verdict {
	for _, candidate := range servers {
		if v := verdictFor(candidate, servers); v.hasMajority {
			return v
		}
	}
	return verdictFor(servers[0], servers)
}

// verdictFor returns the verdict that takes the given server as its reference.
func verdictFor(reference *participant, servers []*participant) verdict {
	v := verdict{reference: reference, isUnanimous: true}
	var voters, votes int
	for _, p := range servers {
		matches := p.matches(reference)
		if p.Voter {
			voters++
		}
		if p.Voter && matches {
			votes++
		}
		if p.Skip == "" && !matches {
			v.isUnanimous = false
		}
	}
	v.hasMajority = 2*votes > voters
	return v
}

// status returns a server's api.RaftVerdict.Status.
func (v verdict) status(p *participant) string {
	switch {
	case p.Skip != "":
		return api.RaftSkipped
	case !v.hasMajority && !v.isUnanimous: // only a majority can blame a server
		return api.RaftDisputed
	case p.matches(v.reference):
		return api.RaftAgrees
	}
	return api.RaftDiffers
}

// matches reports whether two servers have hashed the same state.
func (p *participant) matches(other *participant) bool {
	return p.digest != nil && other.digest != nil && maps.Equal(p.digest.Tables, other.digest.Tables)
}
