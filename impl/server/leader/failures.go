package leader

import (
	"context"
	"slices"
	"sync"
	"time"

	"tribune/impl/api"
	"tribune/impl/gossip"
)

// Any member can declare another one failed, and gossip spreads that verdict even if it was the accuser that had lost
// contact. The accused refutes it within seconds, but a critical serfHealth would have ended its sessions by then. So
// the leader acts on a failure only once its own probe has confirmed it.

// Prober contacts members directly; see gossip.Pool.
type Prober interface {
	// Probe reports whether an agent with the member's name responds at its address.
	Probe(context.Context, api.Member) bool
	// Reconnect prompts a live member to refute its failure. It does not block.
	Reconnect(api.Member)
}

// Recaller brings failed members back as soon as they can be reached; see gossip.Pool.
type Recaller interface {
	// Recall prompts the failed members to announce themselves, until the context ends.
	Recall(context.Context)
}

// recallFailed lasts for the whole term.
func (d *Duties) recallFailed(ctx context.Context) (done bool) {
	d.Recaller.Recall(ctx)
	return true
}

const (
	// maxProbes limits the concurrent probes, each of which may open a connection.
	maxProbes = 1024
	// reprobeInterval is the pause between the probes of a member that responds. Gossip would not report its failure
	// a second time.
	reprobeInterval = time.Second
	// reconnectEvery is the number of such probes after which the member is prompted to refute its failure. A recall
	// has done that by then, unless the member runs an earlier release or receives no UDP.
	reconnectEvery = 5
	// maxSpared is how long it has for that. An agent that responds but does not return is no member of this cluster,
	// although it has the name and the address of one.
	maxSpared = time.Minute
)

// failures holds the verifications of the current term.
type failures struct {
	due     chan struct{} // signalled when the members change
	slots   chan struct{} // semaphore for probes
	running sync.WaitGroup

	mu     sync.Mutex
	byName map[string]*verification
}

// A verification lasts for as long as gossip lists a member as failed.
type verification struct {
	cancel    context.CancelFunc
	confirmed bool // guarded by failures.mu
}

func newFailures() failures {
	return failures{due: make(chan struct{}, 1), slots: make(chan struct{}, maxProbes)}
}

// reset waits for the verifications of a term that has ended, and forgets them: this server may have been cut off.
func (f *failures) reset() {
	f.running.Wait()
	f.mu.Lock()
	defer f.mu.Unlock()
	f.byName = nil
}

// verifyFailures starts a verification for each newly failed member, and ends those of the members that have returned.
func (d *Duties) verifyFailures(ctx context.Context) (done bool) {
	members := d.Server.Members()
	d.failures.mu.Lock()
	defer d.failures.mu.Unlock()
	previous := d.failures.byName
	d.failures.byName = map[string]*verification{}
	for _, m := range members {
		if m.Status != gossip.StatusFailed {
			continue
		}
		v := previous[m.Name]
		if v == nil {
			v = d.startVerification(ctx, m)
		}
		d.failures.byName[m.Name] = v
		delete(previous, m.Name)
	}
	for _, v := range previous {
		v.cancel()
	}
	return true
}

func (d *Duties) startVerification(ctx context.Context, m api.Member) *verification {
	ctx, cancel := context.WithCancel(ctx)
	v := &verification{cancel: cancel}
	d.failures.running.Go(func() {
		d.awaitFailure(ctx, m)
		if ctx.Err() != nil {
			return
		}
		d.failures.mu.Lock()
		v.confirmed = true
		d.failures.mu.Unlock()
		makeDue(d.groupDue, d.catalogDue)
	})
	return v
}

// awaitFailure returns once m counts as failed, or ctx ends.
func (d *Duties) awaitFailure(ctx context.Context, m api.Member) {
	reported := time.Now()
	for probes := 1; d.probe(ctx, m); probes++ {
		switch {
		case probes == 1:
			d.Logger.Info("gossip reports a member as failed, but it responds", "member", m.Name)
		case time.Since(reported) > maxSpared:
			d.Logger.Warn("a member responds but has not rejoined the gossip pool, so it counts as failed",
				"member", m.Name, "address", m.Addr)
			return
		case probes%reconnectEvery == 0:
			d.Prober.Reconnect(m)
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(reprobeInterval):
		}
	}
}

func (d *Duties) probe(ctx context.Context, m api.Member) (responded bool) {
	select {
	case d.failures.slots <- struct{}{}:
		defer func() { <-d.failures.slots }()
		return d.Prober.Probe(ctx, m)
	case <-ctx.Done():
		return false
	}
}

// statusUnconfirmed is the status of a member whose reported failure is not confirmed. It is neither alive nor failed,
// so its place in the catalog and in the raft group stays as it is.
const statusUnconfirmed = -1

// verifiedStatus returns the status on which the duties act, given a member's status in gossip.
func (d *Duties) verifiedStatus(name string, status int) int {
	if d.Prober == nil || status != gossip.StatusFailed {
		return status
	}
	d.failures.mu.Lock()
	defer d.failures.mu.Unlock()
	if v := d.failures.byName[name]; v != nil && v.confirmed {
		return status
	}
	return statusUnconfirmed
}

// verifiedMembers is Server.Members with verified statuses.
func (d *Duties) verifiedMembers() []api.Member {
	members := slices.Clone(d.Server.Members())
	for i, m := range members {
		members[i].Status = d.verifiedStatus(m.Name, m.Status)
	}
	return members
}

// verifiedServers is Server.Servers with verified statuses.
func (d *Duties) verifiedServers() []gossip.Server {
	servers := slices.Clone(d.Server.Servers())
	for i, s := range servers {
		servers[i].Status = d.verifiedStatus(s.Name, s.Status)
	}
	return servers
}
