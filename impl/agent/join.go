package agent

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"tribune/impl/api"
	"tribune/impl/api/clusterid"
	"tribune/impl/client"
	"tribune/impl/config/discover"
	"tribune/impl/gossip"
)

// retryJoin tries to join the cluster until it succeeds or the agent closes. After retry_max
// retries, if that is set, it makes Wait return ErrNotJoined.
func (a *Agent) retryJoin() {
	j := a.config.Join
	began := time.Now()
	for attempt := 1; ; attempt++ {
		n, err := a.joinLAN()
		if err == nil {
			a.log.Info("Join cluster completed. Synced with initial agents", "num_agents", n)
			a.local.Sync() // instead of waiting for anti-entropy's next attempt
			close(a.joined)
			a.keepJoining()
			return
		}
		// A client agent waits for its own cluster before it goes to another, and would begin again after each exit.
		mayMove := a.Server() == nil && clusterid.IsMismatch(err) && time.Since(began) < time.Minute
		if j.Max > 0 && attempt > j.Max && !mayMove {
			a.fail(fmt.Errorf("%w (attempts: %d): %w", ErrNotJoined, attempt, err))
			return
		}
		a.log.Warn("could not join the cluster, retrying", "in", j.Interval, "error", err)
		select {
		case <-a.ctx.Done():
			return
		case <-time.After(j.Interval):
		}
	}
}

const (
	// rejoinAfter is how long an agent that has lost its servers leaves it to gossip to find them. In a brief outage, all
	// agents would otherwise query DNS or a cloud's API, and transfer their member lists.
	rejoinAfter = 30 * time.Second
	// lookAgainAfter is how long a client agent that has no reason for doubt goes without asking its retry_join.
	lookAgainAfter = time.Hour
)

// keepJoining repeats the join whenever it may have a new result, until the agent closes. The servers may return at
// addresses that only retry_join leads to. They also commonly list themselves there, so their first join succeeds even if
// the network or DNS is not ready for the other addresses.
func (a *Agent) keepJoining() {
	c, isClient := a.backend.(*client.Client)
	var connected time.Time // when the agent last had its servers
	joined := time.Now()
	alerted := false
	for {
		var alerts <-chan struct{}
		if isClient && !alerted { // a stranger may keep calling, so after an alert a whole interval must pass
			alerts = c.Alerts()
		}
		select {
		case <-a.ctx.Done():
			return
		case <-alerts:
			alerted = true
		case <-time.After(max(a.config.Join.Interval, time.Second)):
			alerted = false
		}
		if !a.lacksServers() {
			connected = time.Now()
		}
		// Gossip looks only for members that have failed, not for those that have left, as with leave_on_terminate.
		deserted := isClient && a.lacksServers() && !a.listsFailedServer()
		isolated := deserted || time.Since(connected) >= rejoinAfter
		inDoubt := isClient && (!c.Settled() || time.Since(joined) >= lookAgainAfter)
		if !alerted && !isolated && !inDoubt {
			continue
		}
		joined = time.Now()
		if _, err := a.joinLAN(); err != nil {
			a.log.Debug("could not join another agent", "error", err)
		}
	}
}

func (a *Agent) listsFailedServer() bool {
	return slices.ContainsFunc(a.Members(), func(m api.Member) bool {
		_, isServer := gossip.ServerOf(m, a.config.Datacenter)
		return isServer && m.Status == gossip.StatusFailed
	})
}

// lacksServers reports whether this is a client agent without a live server, or a server that is alone, or that has neither a
// leader nor enough live voters to elect one.
func (a *Agent) lacksServers() bool {
	if c, ok := a.backend.(*client.Client); ok {
		return !c.HasServers()
	}
	if leader, _ := a.Server().Raft().Leader(); leader != "" {
		return a.backend.Size() == 1
	}
	alive, total := countVoters(a.Server())
	return alive <= total/2
}

// syncWithNewServers registers a client agent's services each time that it has moved to a new cluster, until it closes.
func (a *Agent) syncWithNewServers() {
	c, ok := a.backend.(*client.Client)
	if !ok {
		return
	}
	for {
		select {
		case <-a.ctx.Done():
			return
		case <-c.Replaced():
			a.local.Sync()
		}
	}
}

// Joined returns a channel that closes when the agent first joins an address of retry_join, even its own,
// or at the start if there is no such address.
func (a *Agent) Joined() <-chan struct{} { return a.joined }

const (
	// lookupGrace is how long a server waits for lookups that fail, before it creates a cluster alone. DNS may not be ready
	// after a boot. But the wait must end: in Kubernetes, a name may resolve only once its first server is ready.
	lookupGrace = 30 * time.Second
	lookupPause = 2 * time.Second
)

// joinLAN makes one attempt to join the entries of retry_join, and returns the number of agents that it joined.
func (a *Agent) joinLAN() (int, error) {
	addresses, findErr := a.awaitAddresses()
	findErr = a.tolerate(addresses, findErr)
	n, err := a.backend.RetryJoin(a.ctx, addresses) // even without addresses, since the backend waits for the attempt
	return n, cmp.Or(findErr, err)
}

// awaitAddresses is findAddresses for retry_join. It repeats the lookups for up to lookupGrace if a server needs them.
func (a *Agent) awaitAddresses() ([]string, error) {
	s := a.Server()
	deadline := time.Now().Add(lookupGrace)
	for attempt := 1; ; attempt++ {
		addresses, err := a.findAddresses(a.config.Join.Retry)
		if s == nil || time.Now().After(deadline) || !s.LacksAddresses(a.ctx, addresses, err == nil) {
			return addresses, err
		}
		if attempt == 1 {
			a.log.Warn("not creating a cluster yet: a lookup for retry_join fails", "at_most", lookupGrace)
		}
		select {
		case <-a.ctx.Done():
			return addresses, err
		case <-time.After(lookupPause):
		}
	}
}

// joinAddresses is findAddresses, but a failed program is an error only if no address is left.
func (a *Agent) joinAddresses(entries []string) ([]string, error) {
	addresses, err := a.findAddresses(entries)
	return addresses, a.tolerate(addresses, err)
}

// tolerate returns the error of findAddresses if there is no address, and otherwise logs it.
func (a *Agent) tolerate(addresses []string, err error) error {
	if len(addresses) == 0 {
		return err
	}
	if err != nil && a.ctx.Err() == nil {
		a.log.Warn("could not find agents to join, trying the other addresses", "error", err)
	}
	return nil
}

// findAddresses replaces the entries that name a program by the addresses that it prints. Each attempt asks again,
// since the servers may not exist yet, or be replaced.
func (a *Agent) findAddresses(entries []string) ([]string, error) {
	var addresses []string
	var errs []error
	for _, entry := range entries {
		if !discover.Is(entry) {
			addresses = append(addresses, entry)
			continue
		}
		found, err := a.findAgents(entry)
		addresses = append(addresses, found...)
		errs = append(errs, err)
	}
	return addresses, errors.Join(errs...)
}

// findAgents runs the program that an entry names.
func (a *Agent) findAgents(entry string) ([]string, error) {
	source, err := discover.Parse(entry)
	if err != nil {
		return nil, err
	}
	addresses, err := source.Addresses(a.ctx)
	if err == nil {
		a.log.Debug("found agents to join", "source", source.String(), "addresses", addresses)
	}
	return addresses, err
}
