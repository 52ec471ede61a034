package workload

import (
	"context"
	"encoding/base64"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/hashicorp/consul/api"

	"tribune/scenarios/spec/invariant"
	"tribune/scenarios/workload/base"
	"tribune/sim/nemesis"
	"tribune/sim/trace"
)

// keyCounts counts, over all gossip pools, the keyrings in which each key is installed or primary.
type keyCounts struct {
	keyrings           int
	installed, primary map[string]int
}

func countKeys(pools []*api.KeyringResponse) keyCounts {
	c := keyCounts{installed: map[string]int{}, primary: map[string]int{}}
	for _, pool := range pools {
		c.keyrings += pool.NumNodes
		for key, n := range pool.Keys {
			c.installed[key] += n
			c.primary[key] += pool.PrimaryKeys[key]
		}
	}
	return c
}

// rotateKeys replaces the gossip key repeatedly. As docs/agent/security.md prescribes, it takes the next step
// only when the keyring list shows that the previous step has reached all agents.
func (e *encryption) rotateKeys(ctx context.Context, c *base.Client) {
	keyrings := len(e.Cluster.Secrets.Names) + len(e.Plan.ServerNames()) + len(e.Plan.RemoteServers()) // servers have two keyrings
	write := (&api.WriteOptions{RelayFactor: 1}).WithContext(ctx)
	distributedKey := "" // the newest key that all agents have listed
	for generation := 1; e.inFaultPhase(); c.Pause(ctx, time.Second/2) {
		agentIndex := c.Rand.IntN(len(c.APIs))
		operator := c.APIs[agentIndex].Operator()
		pools, err := operator.KeyringList((&api.QueryOptions{RelayFactor: 1}).WithContext(ctx))
		if err != nil {
			e.World.Recordf(trace.Op, c.Name, c.Endpoints[agentIndex], "list gossip keys: %v", err)
			continue
		}
		counts := countKeys(pools)
		e.checkKeys(counts, distributedKey)
		key := base64.StdEncoding.EncodeToString(fmt.Appendf(nil, "generation %05d", generation))
		if counts.installed[key] == keyrings {
			distributedKey = key
		}
		var step string
		switch {
		case distributedKey != key:
			step, err = "install", operator.KeyringInstall(key, write)
		case counts.primary[key] < keyrings:
			step, err = "use", operator.KeyringUse(key, write)
		case len(counts.installed) > 1:
			delete(counts.installed, key)
			step, err = "remove the old key", operator.KeyringRemove(slices.Sorted(maps.Keys(counts.installed))[0], write)
		default:
			generation++
			continue
		}
		e.World.Recordf(trace.Op, c.Name, c.Endpoints[agentIndex], "gossip key %d: %s: %v", generation, step, err)
	}
}

func (e *encryption) checkKeys(counts keyCounts, distributedKey string) {
	if e.Cluster.Affected(nemesis.LosesDisk, 0, e.Cluster.Secrets.Names...) {
		return // a new disk gets the keys of another agent, which may lack the newest
	}
	if n := counts.installed[distributedKey]; distributedKey != "" && n < counts.keyrings {
		invariant.DurableGossipKeys.Violate(e.World, "all agents had the key %s, but now only %d of %d keyrings do",
			distributedKey, n, counts.keyrings)
	}
}
