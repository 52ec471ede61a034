package cluster

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"tribune/scenarios/spec"
	"tribune/scenarios/spec/faults"
	"tribune/sim/nemesis"
)

var _ nemesis.Operator = (*Cluster)(nil)

// action is an operator's action on one target.
type action struct {
	*Cluster
	target string
	via    string // the agent that gets the commands about the target; "": a random one for each attempt
	rand   *rand.Rand
}

// Operation implements nemesis.Operator.
func (c *Cluster) Operation(s nemesis.Injection, target, via string) nemesis.Operation {
	a := action{c, target, via, c.World.Stream(fmt.Sprint("action ", s.ID, " ", s.Turn, " ", target))}
	switch s.Kind {
	case faults.TransferLeader:
		return nemesis.Operation{Try: a.transferLeader}
	case faults.RemovePeer:
		return nemesis.Operation{Try: a.removePeer, Undo: a.awaitReturn}
	case faults.ForceLeave:
		return nemesis.Operation{Try: a.forceLeave}
	case faults.Join:
		return nemesis.Operation{Try: a.join}
	case faults.Leave:
		return a.leave()
	case faults.Reload:
		return nemesis.Operation{Try: a.atTarget("reload")}
	case faults.Maint:
		return nemesis.Operation{Try: a.atTarget("maint", "-enable"), Undo: func() { c.World.Go(a.endMaintenance) }}
	case faults.SnapshotSave:
		return nemesis.Operation{Try: a.saveSnapshot}
	case faults.SnapshotRestore:
		return nemesis.Operation{Try: a.restoreSnapshot}
	case faults.Keyring:
		return nemesis.Operation{Try: a.useSpareKey}
	case faults.Recover:
		r := &recovery{action: a}
		return nemesis.Operation{Try: r.try, Undo: r.startLostServers}
	}
	panic(fmt.Sprintf("cluster: there is no action %q", s.Kind))
}

// atTarget returns an attempt that runs one command against the target.
func (a action) atTarget(name string, args ...string) func(context.Context) error {
	return func(ctx context.Context) error {
		_, err := a.runAt(ctx, a.target, newCommand(name, args...))
		return err
	}
}

// anywhere runs a command about the target against any agent of its datacenter, even one that is down.
func (a action) anywhere(ctx context.Context, name string, args ...string) error {
	agent := a.via
	if agent == "" {
		agents := a.Plan.MemberNames()
		if dc := spec.DatacenterOf(a.target); dc > 0 {
			agents = a.Plan.Scenario.ServersOf(dc)
		}
		agent = agents[a.rand.IntN(len(agents))]
	}
	_, err := a.runAt(ctx, agent, newCommand(name, args...))
	return err
}

func (a action) transferLeader(ctx context.Context) error {
	if a.target == a.Leader() { // the leader chooses its successor
		return a.anywhere(ctx, "operator raft transfer-leader")
	}
	return a.anywhere(ctx, "operator raft transfer-leader", "-id="+a.peerID())
}

// peerID returns the ID by which an operator names the target in its raft group.
func (a action) peerID() string {
	isClientAgent := slices.Contains(a.Plan.AgentNames(), a.target)
	if isClientAgent || a.World.Node(a.target).Paused() { // a paused process may hold the lock of its ID
		return a.nodeID(a.target)
	}
	return a.raftID(a.target)
}

func (a action) removePeer(ctx context.Context) error {
	peer := "-id=" + a.peerID()
	if a.rand.IntN(2) == 0 {
		peer = "-address=" + a.AddressOf(a.target) + ":8300"
	}
	return a.anywhere(ctx, "operator raft remove-peer", peer)
}

// awaitReturn makes a removal last for as long as the server runs outside the raft group, where it can serve no request.
// The leader adds a live server again at its next sync of the group, which is due every minute. Only the first
// datacenter's group is observed, so the removal of a server in another one lasts for the whole limit.
func (a action) awaitReturn() {
	const limit = 70 * time.Second
	a.Until(limit, func() (bool, string) {
		isDown := a.closed || a.processes[a.target] == nil
		isRemote := spec.DatacenterOf(a.target) > 0
		return isDown || !isRemote && a.inLeadersGroup(a.raftID(a.target)), ""
	})
}

// leave returns an operation that lasts until the agent has exited. An agent that has the request goes on leaving, even
// if the command is interrupted or loses its connection.
func (a action) leave() nemesis.Operation {
	a.Down(a.target, func() {}) // so that no supervisor restarts it
	process := a.World.Node(a.target).Starts()
	mayBeLeaving := false
	return nemesis.Operation{
		Try: func(ctx context.Context) error {
			err := a.atTarget("leave")(ctx)
			refused := err != nil && strings.Contains(err.Error(), "Unexpected response code")
			if !refused {
				mayBeLeaving = true
			}
			return err
		},
		Undo: func() {
			a.Up(a.target)
			if mayBeLeaving {
				a.awaitExit(process)
			}
		},
	}
}

// awaitExit waits for the end of a process of the target, as counted by sim.Node.Starts. The wait has a limit, since the
// request to leave may never have arrived.
func (a action) awaitExit(process int) {
	const (
		limit    = 30 * time.Second
		interval = 100 * time.Millisecond
	)
	node := a.World.Node(a.target)
	for waited := time.Duration(0); waited < limit; time.Sleep(interval) {
		if !node.Running() || node.Starts() != process {
			return
		}
		if !node.Paused() { // a paused agent has yet to read the request
			waited += interval
		}
	}
}

func (a action) forceLeave(ctx context.Context) error {
	prune := a.rand.IntN(2) == 0
	return a.anywhere(ctx, "force-leave", fmt.Sprint("-prune=", prune), a.NodeName(a.target))
}

func (a action) join(ctx context.Context) error {
	return a.anywhere(ctx, "join", a.AddressOf(a.target))
}

// endMaintenance disables the maintenance mode until the agent confirms that. An interrupted command that enables the mode
// may still take effect after the first attempt.
func (a action) endMaintenance() {
	const timeout, pause = 10 * time.Second, time.Second
	for ended := false; !ended && !a.closed; {
		ctx, cancel := context.WithTimeout(context.Background(), timeout)
		disableErr := a.atTarget("maint", "-disable")(ctx)
		time.Sleep(pause)
		listed, listErr := a.runAt(ctx, a.target, newCommand("maint"))
		cancel()
		ended = disableErr == nil && listErr == nil && !strings.HasPrefix(listed, "Node:")
	}
}

// A backup is a snapshot that the operator has saved.
type backup struct {
	content []byte
	began   time.Duration // it has all writes that were acknowledged by then
}

func (a action) saveSnapshot(ctx context.Context) error {
	began := a.World.Now()
	save := newCommand("snapshot save", commandFile)
	if _, err := a.runAt(ctx, a.target, save); err != nil {
		return err
	}
	// During a loss of writes, the snapshot may be that of a server which is no part of the cluster.
	if !slices.ContainsFunc(a.losses, func(l *Loss) bool { return l.lastedUntil(began) }) {
		a.backup = &backup{save.file, began}
	}
	return nil
}

func (a action) restoreSnapshot(ctx context.Context) error {
	if a.backup == nil {
		return errors.New("no action snapshot-save has succeeded yet")
	}
	loss := a.beginLoss(a.backup.began)
	restore := newCommand("snapshot restore", commandFile)
	restore.file = a.backup.content
	if _, err := a.runAt(ctx, a.target, restore); err != nil {
		a.unsureRestores = append(a.unsureRestores, loss) // the restore may still take effect
		return err
	}
	loss.Until = a.World.Now()
	return nil
}

// useSpareKey adds a key to all keyrings, and takes it out again. The encryption workload changes the primary key meanwhile.
func (a action) useSpareKey(ctx context.Context) error {
	const spareKey = "YSBzcGFyZSBrZXkgb2YgdGhlIG9wZXJhdG9yLi4uLi4="
	for _, flag := range []string{"-install=" + spareKey, "-list", "-remove=" + spareKey} {
		if err := a.atTarget("keyring", flag)(ctx); err != nil {
			return err
		}
	}
	return nil
}
