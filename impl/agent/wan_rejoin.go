package agent

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"tribune/impl/api"
	"tribune/impl/gossip"
	"tribune/impl/server"
)

// rejoinWAN joins the servers of retry_join_wan again at each interval while a datacenter is missing, and returns when the agent
// stops. Gossip itself reconnects only to the servers that it has not forgotten yet. retry_max_wan applies to each outage.
func (a *Agent) rejoinWAN(s *server.Server) {
	j := a.config.WAN.Join
	known := knownDatacenters{
		own:       a.config.Datacenter,
		timeout:   cmp.Or(a.config.WAN.Reconnect, gossip.DefaultReconnect),
		lastAlive: map[string]sighting{},
	}
	attempts := 0
	for {
		switch missing := known.update(s.MembersWAN(), time.Now()); {
		case len(missing) == 0:
			attempts = 0
		case j.Max > 0 && attempts > j.Max:
			a.log.Error("could not join a forgotten datacenter; giving up (retry with `tribune join -wan`)",
				"datacenters", missing, "attempts", attempts)
			known.forget(missing)
			attempts = 0
		default:
			if attempts == 0 {
				a.log.Warn("a datacenter was unreachable for reconnect_timeout_wan; trying retry_join_wan until it is back",
					"datacenters", missing)
			}
			attempts++
			if err := a.joinWAN(s); err != nil {
				a.log.Debug("could not join a forgotten datacenter", "error", err)
			}
		}
		select {
		case <-a.ctx.Done():
			return
		case <-time.After(max(j.Interval, time.Second)):
		}
	}
}

// knownDatacenters tells a datacenter that gossip has forgotten in an outage from one that has left, or that an operator has
// removed. The latter must cause no join, since it may go on alone at its old address.
type knownDatacenters struct {
	own       string
	timeout   time.Duration       // after which gossip forgets a failed server
	lastAlive map[string]sighting // by datacenter
}

// A sighting has the servers of a datacenter that were alive at a time.
type sighting struct {
	at      time.Time
	servers []string
}

// update takes the members of the WAN pool, and returns the datacenters that are missing, in order.
func (k knownDatacenters) update(members []api.Member, now time.Time) (missing []string) {
	statuses := map[string]int{}
	alive := map[string][]string{}
	for _, m := range members {
		statuses[m.Name] = m.Status
		if dc := m.Tags["dc"]; dc != k.own && m.Status == gossip.StatusAlive {
			alive[dc] = append(alive[dc], m.Name)
		}
	}
	for dc, servers := range alive {
		k.lastAlive[dc] = sighting{now, servers}
	}
	for _, dc := range slices.Sorted(maps.Keys(k.lastAlive)) {
		last := k.lastAlive[dc]
		var anyRemains, anyUnlisted bool
		for _, name := range last.servers {
			status, isListed := statuses[name]
			anyRemains = anyRemains || isListed && status != gossip.StatusLeft
			anyUnlisted = anyUnlisted || !isListed
		}
		switch {
		case anyRemains: // it is alive, or gossip still tries to reconnect
		case anyUnlisted && now.Sub(last.at) >= k.timeout:
			missing = append(missing, dc)
		default: // its servers have left, or were pruned before the timeout
			delete(k.lastAlive, dc)
		}
	}
	return missing
}

func (k knownDatacenters) forget(datacenters []string) {
	for _, dc := range datacenters {
		delete(k.lastAlive, dc)
	}
}
