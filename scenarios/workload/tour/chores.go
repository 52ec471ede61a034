package tour

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"tribune/impl/api"
	"tribune/scenarios/spec"
	"tribune/scenarios/spec/faults"
	"tribune/sim"
	"tribune/sim/nemesis"
)

// A chore is something that happens to a cluster between two laps. One that is an operator's action has that action's name.
type chore struct {
	name  string
	do    func(*visit) // in the first datacenter
	needs []need
	// gentle marks a chore that touches no process, file or link, so that stepwise runs, whose steps own those, can have it.
	gentle bool
	// long marks a chore that costs more than a lap, or that restarts every server and so would hide a leak of memory. Storms
	// draw it half as often.
	long bool
}

// A need is a condition that a chore puts on its scenario.
type need struct {
	words string
	met   func(spec.Scenario) bool
}

// secondTerm is the name of the chore that also follows recovery.each_leads.
const secondTerm = "second-term"

// chores returns the table of chores. docs/internals/tour.md describes them.
func chores() []chore {
	var (
		followers = need{"three servers", func(s spec.Scenario) bool { return s.Topology.Servers >= 3 }}
		anyGroup  = need{"three servers in some datacenter", func(s spec.Scenario) bool {
			return followers.met(s) || slices.ContainsFunc(s.Datacenters, func(dc spec.Datacenter) bool { return dc.Servers >= 3 })
		}}
		clientAgents = need{"client agents", func(s spec.Scenario) bool { return s.Topology.Agents > 0 }}
		spare        = need{"client agents or three servers", func(s spec.Scenario) bool { return clientAgents.met(s) || followers.met(s) }}
		addresses    = need{"join addresses at every start", func(s spec.Scenario) bool { return !s.Agent.JoinOnce }}
		manager      = need{"an initial management token, or no ACLs", func(s spec.Scenario) bool { return !s.HasACLs() || !s.Agent.ACLBootstrap }}
		oneSite      = need{"a single datacenter", func(s spec.Scenario) bool { return len(s.Datacenters) == 0 }}
		federation   = need{"several datacenters", func(s spec.Scenario) bool { return len(s.Datacenters) > 0 }}
		gossipKeys   = need{"encryption from the start", func(s spec.Scenario) bool {
			return s.Agent.Encryption != "" && s.Agent.Encryption != spec.EncryptionRollout
		}}
	)
	return []chore{
		{name: secondTerm, do: leadAgain, needs: []need{anyGroup}, gentle: true},
		{name: faults.TransferLeader, do: transferLeader, needs: []need{followers}, gentle: true},
		{name: faults.RemovePeer, do: removePeer, needs: []need{followers}, long: true},
		{name: faults.ForceLeave, do: forceLeave, needs: []need{spare, addresses}},
		{name: faults.Join, do: join, gentle: true},
		{name: faults.Leave, do: leave, needs: []need{spare, addresses}},
		{name: faults.Reload, do: reload},
		{name: faults.Maint, do: maintenance},
		{name: faults.SnapshotSave, do: saveSnapshot, needs: []need{manager}, gentle: true},
		{name: faults.SnapshotRestore, do: restoreSnapshot, needs: []need{manager}},
		{name: faults.Keyring, do: changeKeyring, needs: []need{gossipKeys}},
		{name: faults.Recover, do: recoverFromLeader, needs: []need{followers, addresses, oneSite}, long: true},

		{name: "restart", do: restartLeader, needs: []need{addresses}},
		{name: "reboot", do: reboot, needs: []need{spare}},
		{name: "readdress", do: readdress, needs: []need{followers, addresses, oneSite}},
		{name: "reset", do: resetConnections},
		{name: "pause", do: pauseLeader},
		{name: "slow-disks", do: slowDisks, long: true},
		{name: "idle", do: idle, long: true},
		{name: "leader-outage", do: leaderOutage, needs: []need{followers}},
		{name: "client-outage", do: clientOutage, needs: []need{clientAgents}, long: true},
		{name: "majority-outage", do: majorityOutage, long: true},
		{name: "datacenter-outage", do: datacenterOutage, needs: []need{federation}, long: true},
	}
}

// Chores returns the names of all chores.
func Chores() (names []string) {
	for _, c := range chores() {
		names = append(names, c.name)
	}
	return names
}

// Lacks returns what a scenario lacks for the named chore, or "".
func Lacks(s spec.Scenario, name string) string { return choreNamed(name).lacks(s) }

// choreNamed returns a chore that exists.
func choreNamed(name string) chore {
	all := chores()
	return all[slices.IndexFunc(all, func(c chore) bool { return c.name == name })]
}

func (c chore) lacks(s spec.Scenario) string {
	if s.IsStepwise() && !c.gentle {
		return "a scenario without steps"
	}
	for _, n := range c.needs {
		if !n.met(s) {
			return n.words
		}
	}
	return ""
}

// Draw returns the chores of a storm.
func Draw(s spec.Scenario, r *rand.Rand) []string {
	const longOneIn = 2
	mayBeLong := r.IntN(longOneIn) == 0
	all := chores()
	r.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] }) // before the filter, so that few changes of s matter
	first := slices.IndexFunc(all, func(c chore) bool { return c.lacks(s) == "" && (mayBeLong || !c.long) })
	return []string{all[first].name} // join needs nothing
}

// Itinerary returns the chores of a run. If its scenario names none, these are all that it allows, in an order that the
// seed draws, since one chore may repair the damage of another.
func Itinerary(s spec.Scenario, seed uint64) []string {
	if s.Recovery.Chores != nil { // the file of a storm may name some that only other seeds allow
		return slices.DeleteFunc(slices.Clone(*s.Recovery.Chores), func(name string) bool { return Lacks(s, name) != "" })
	}
	all := slices.DeleteFunc(chores(), func(c chore) bool { return c.lacks(s) != "" })
	names := make([]string, len(all))
	for i, position := range sim.Stream(seed, "tour").Perm(len(all)) {
		names[position] = all[i].name
	}
	return names
}

// do does a chore, and waits until the cluster is whole again.
func (t *Tour) do(c chore) error {
	t.beginPhase(c.name)
	v := &visit{Tour: t, dc: t.datacenters[0]}
	c.do(v)
	if v.err != nil && t.mayExcuse() {
		t.note("the chore %s is left out: %v", c.name, v.err)
		t.excuse("chore", c.name, v.err)
		t.hasLeftovers = true
		v.err = nil
	}
	v.awaitFaults()
	v.settle()
	if v.err != nil {
		return fmt.Errorf("the chore %q failed: %w", c.name, v.err)
	}
	return nil
}

// settle waits until all agents run and see each other, and the servers of each datacenter are a group with a leader and equal data.
func (v *visit) settle() {
	limits := v.cluster.Plan.Scenario.Recovery
	awaitCluster := func(limit spec.Duration, want string, holds func() (bool, string)) {
		v.awaitOnce("the agents", limit.Duration, want, func() error {
			if ok, reason := holds(); !ok {
				return errors.New(reason)
			}
			return nil
		})
	}
	awaitCluster(limits.Members, "agreement on who is alive", v.monitor.Members)
	awaitCluster(limits.Converge, "a raft group of exactly the running servers", v.monitor.Group)
	v.await(v.everyAgent(), limits.Write.Duration, "a consistent read", func(agent string) error {
		return v.get(agent, "/v1/catalog/service/tour-none?consistent").ok()
	})
	awaitCluster(limits.Converge, "equal state of all servers", v.monitor.Equal)
	v.awaitChecks(v.everyAgent(), 3*prompt, statuses{api.SerfCheckID: api.HealthPassing})
}

// inject begins faults or actions at once.
func (v *visit) inject(all ...spec.Fault) {
	if v.err != nil {
		return
	}
	plan := &v.cluster.Plan
	for _, injection := range plan.Scenario.FaultTopology().Draw(all, plan.Seed, time.Nanosecond) {
		injection.ID = fmt.Sprint("tour ", v.mark(), " ", injection.ID) // it names random streams
		v.nemesis.Inject(injection)
	}
}

// awaitFaults waits until all that was injected has ended, even after a failure.
func (v *visit) awaitFaults() {
	for v.nemesis.Active() > 0 {
		time.Sleep(100 * time.Millisecond)
	}
}

// lasting returns a fault with a duration.
func lasting(kind, target string, d time.Duration) spec.Fault {
	return spec.Fault{Kind: kind, Target: target, For: nemesis.Duration{Duration: d}}
}

// leader returns the leader of the datacenter, once there is one.
func (v *visit) leader() string {
	leader := v.dc.servers[0] // after a failure, any server will do
	v.awaitOnce(v.dc.name, v.cluster.Plan.Scenario.Recovery.Leader.Duration, "a leader", func() error {
		found, term := leaderOf(v.cluster, v.dc)
		if term == 0 {
			return errors.New("no server leads")
		}
		leader = found.agent
		return nil
	})
	return leader
}

// follower returns a visited server that does not lead. The datacenter must have several.
func (v *visit) follower() string {
	followers := without(lastOf(v.dc.servers, maxServers), v.leader())
	return followers[v.cluster.World.Stream("tour "+v.mark()).IntN(len(followers))]
}

// spare returns an agent without which the datacenter still works: a client agent if there is one, or else a follower.
func (v *visit) spare() string {
	if len(v.dc.clientAgents) > 0 {
		return v.dc.last()
	}
	return v.follower()
}

// disturb tells the next lap that agents have been down or cut off. If those are all servers, every agent has been.
func (v *visit) disturb(agents ...string) {
	if len(without(v.dc.servers, agents...)) == 0 {
		agents = v.dc.agents
	}
	v.after.backoff = true
	v.after.disturbed = append(v.after.disturbed, agents...)
}
