package steps

import (
	"cmp"
	"slices"
	"time"

	"tribune/scenarios/model/mismatch"
	"tribune/scenarios/spec"
)

// electionLimit is how long an act waits for a leader to act on.
const electionLimit = 30 * time.Second

func isRole(at string) bool { return at == "" || at == Leader || at == Follower }

// Resolve returns the agent that a value of Step.At stands for. If no running server has the role, another one takes
// its place, so a single server is its own follower.
func (d *Driver) Resolve(at string) string {
	if !isRole(at) {
		return at
	}
	leader := d.Leader()
	if at != Follower && leader != "" {
		return leader
	}
	return cmp.Or(d.follower(d.runs), leader, d.Plan.ServerNames()[0])
}

// Targets returns the agents that a value of Step.At stands for in an act.
func (d *Driver) Targets(at string) []string {
	if at == Servers {
		return slices.Concat(d.Plan.ServerNames(), d.Plan.RemoteServers())
	}
	return []string{d.Resolve(at)}
}

func (d *Driver) runs(agent string) bool { return d.stopped[agent] == "" }

// follower returns the first suitable server after the leader, or "".
func (d *Driver) follower(suitable func(server string) bool) string {
	servers := d.Plan.ServerNames()
	if i := slices.Index(servers, d.Leader()); i >= 0 {
		servers = slices.Concat(servers[i+1:], servers[:i])
	}
	if i := slices.IndexFunc(servers, suitable); i >= 0 {
		return servers[i]
	}
	return ""
}

// victims is like Targets, for an act that takes agents away. A role then stands for a server that is still there.
func (d *Driver) victims(s spec.Step) ([]string, error) {
	if !isRole(s.At) || d.Whole() {
		return d.Targets(s.At), nil
	}
	if s.At == Follower {
		name := d.follower(d.Reachable)
		if name == "" {
			return nil, mismatch.Got("all followers are stopped or cut off already").Want("one that is not, or a name under at")
		}
		return []string{name}, nil
	}
	err := d.Eventually(electionLimit, func() error {
		if leader := d.Leader(); leader == "" || !d.Reachable(leader) {
			return mismatch.Got("no server leads after %v", electionLimit).Want("a leader, or a name under at")
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return d.Targets(Leader), nil
}

// toStart is like Targets, for the act Start. A role then stands for a stopped server, if possible one that had the role.
func (d *Driver) toStart(at string) []string {
	if !isRole(at) {
		return d.Targets(at)
	}
	hadRole := func(server string) bool { return d.stopped[server] == cmp.Or(at, Leader) }
	isStopped := func(server string) bool { return !d.runs(server) }
	return d.Targets(cmp.Or(d.follower(hadRole), d.follower(isStopped), at))
}
