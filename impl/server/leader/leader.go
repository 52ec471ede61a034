// Package leader implements background tasks of the leader, called duties. They begin with a leadership term and
// end with it.
//
// The table in leader.go lists them. Each duty has a file:
//
//   - group.go syncs the raft group with the servers in gossip (Consul: autopilot); plan.go
//     decides about the changes.
//   - catalog.go syncs the catalog's nodes with the members in gossip; member_history.go distinguishes former
//     members from nodes that this server has not seen yet; newcomers.go lets new members register themselves.
//   - clones.go keeps a node ID with the agent that had it first.
//   - failures.go verifies the failures that gossip reports, before other duties act on them, and recalls failed members.
//   - sessions.go ends sessions that were not renewed.
//   - services.go removes services that have been critical for too long.
//   - restore.go ends the grace period of a restore, and discards an unfinished restore.
//   - tombstones.go removes old tombstones of the KV store.
package leader

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"tribune/impl/api"
	"tribune/impl/base/fault"
	"tribune/impl/base/wakeup"
	"tribune/impl/consensus"
	"tribune/impl/fsm"
	"tribune/impl/gossip"
	"tribune/impl/store"
)

// Server is the part of a server that the duties use.
type Server interface {
	// Commit replicates and applies a command.
	Commit(ctx context.Context, t fsm.Type, request any) error
	// Replaces reports whether all known servers support api.RegisterRequest.Replace.
	Replaces() bool

	// Members lists the members of the gossip pool, and those of gossip.Pool.Unlisted.
	Members() []api.Member
	// Servers lists the servers of this datacenter among them, including this one. It omits new servers that
	// must not join the raft group because they lack a feature or ignore ACLs, and live duplicates of an ID.
	Servers() []gossip.Server

	// Group lists the raft group.
	Group() ([]consensus.Server, error)
	// SetServer adds a server to the raft group, changes its address, or promotes it. It does not demote a voter.
	SetServer(consensus.Server) error
	// RemoveServer removes a server from the raft group.
	RemoveServer(id string) error

	// GroupOf asks the server at an address for its raft group.
	GroupOf(ctx context.Context, address string) ([]consensus.Server, error)
	// CaughtUp reports whether a server has applied all writes that were acknowledged before it started.
	// It returns false if the server does not respond.
	CaughtUp(context.Context, consensus.Server) bool
}

// Config holds the settings and dependencies of the duties.
type Config struct {
	Server   Server
	State    *store.Store // the replicated state, for reads
	Logger   *slog.Logger
	Prober   Prober   // verifies reported failures; nil: gossip is believed
	Recaller Recaller // brings failed members back; nil: gossip finds them in its own time

	RaftID     string // this server's ID in the raft group
	NodeName   string // this server's node name
	Datacenter string
	Node       *api.Node // this server as its agent describes it; nil if members run without agents

	Expect       int                 // intended number of servers (bootstrap_expect); 0: unknown
	Autopilot    api.AutopilotConfig // see autopilot.Settings
	Reconnect    time.Duration       // time after which gossip removes a failed member
	ReapServices bool                // remove services that are critical for too long
}

// Duties are the duties of a server in all its leadership terms.
type Duties struct {
	Config
	memberHistory memberHistory
	newcomers     newcomers
	clones        clones
	leases        leases
	failures      failures

	orphanedUpload string // ID of the restore that was unfinished when this term began

	// Both are signalled when the members change.
	groupDue   chan struct{}
	catalogDue chan struct{}
}

// New returns the duties of a server that does not lead yet.
func New(c Config) *Duties {
	return &Duties{
		Config:        c,
		memberHistory: newMemberHistory(c.Reconnect),
		clones:        clones{originals: map[string]string{}},
		leases:        leases{due: map[string]time.Time{}},
		failures:      newFailures(),
		groupDue:      make(chan struct{}, 1),
		catalogDue:    make(chan struct{}, 1),
	}
}

// duty is a task that is repeated during a leadership term.
type duty struct {
	run      func(context.Context) (done bool) // if not done, it is repeated within retryPause
	interval time.Duration
	due      <-chan struct{} // receives when the task is due earlier; may be nil
}

const retryPause = 2 * time.Second

// table lists the duties. They run concurrently: a server that does not respond delays the changes
// of the raft group, but not the end of a session.
func (d *Duties) table() []duty {
	all := []duty{
		{run: newGroupSyncer(d).sync, interval: time.Minute, due: d.groupDue},
		{run: d.syncCatalog, interval: time.Minute, due: d.catalogDue},
		{run: (&sessionExpiry{Duties: d}).run, interval: expiryInterval},
		{run: newTombstones(d).remove, interval: 30 * time.Second},
		{run: (&restoreCleanup{Duties: d}).run, interval: 5 * time.Second},
	}
	if d.Prober != nil {
		all = append(all, duty{run: d.verifyFailures, interval: time.Minute, due: d.failures.due})
	}
	if d.Recaller != nil {
		all = append(all, duty{run: d.recallFailed, interval: time.Minute})
	}
	if d.ReapServices {
		all = append(all, duty{run: newCriticalServices(d).remove, interval: 5 * time.Second})
	}
	return all
}

// Begin prepares a leadership term. The server calls it once the previous Run has returned and all entries of earlier
// terms have been applied, and before it serves requests as the leader.
func (d *Duties) Begin() {
	d.leases.reset()
	d.orphanedUpload = d.restoreStatus().Upload.ID
}

// Run performs the duties in a leadership term, until ctx ends.
func (d *Duties) Run(ctx context.Context) {
	var running sync.WaitGroup
	for _, task := range d.table() {
		running.Go(func() { task.repeat(ctx) })
	}
	running.Wait()
	d.failures.reset()
}

func (t duty) repeat(ctx context.Context) {
	next := time.NewTimer(0)
	defer next.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-t.due:
		case <-next.C:
		}
		pause := t.interval
		if !t.run(ctx) {
			pause = min(pause, retryPause)
		}
		next.Reset(pause)
	}
}

// commit replicates and applies a command, unless the term has ended. This server may lead again by then, and must not
// apply decisions of an earlier term.
func (d *Duties) commit(ctx context.Context, t fsm.Type, request any) error {
	if err := ctx.Err(); err != nil {
		return fault.Wrap(fault.NotLeader, err)
	}
	return d.Server.Commit(ctx, t, request)
}

// MembersChanged records the current members, and makes the duties that depend on them due. The
// server calls it even as a follower, since a future leader must know the former members.
func (d *Duties) MembersChanged(members []api.Member) {
	d.memberHistory.record(func() []api.Member { return members })
	d.clones.record(d.State.Read(), members)
	makeDue(d.groupDue, d.catalogDue, d.failures.due)
}

func makeDue(duties ...chan struct{}) {
	for _, due := range duties {
		wakeup.Send(due)
	}
}
