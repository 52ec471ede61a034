package tour

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"tribune/scenarios/internal/goroutines"
)

// A task that has ended, or that runs twice, may do no visible harm for a long time. So each lap ends with a census of the
// agents' goroutines. A process must have the same tasks as when it last had its present role.

const (
	censusInterval = time.Second
	// censusLimit is the time for which a census is repeated while it differs. A request may wait this long for a server.
	censusLimit = 30 * time.Second
)

// tasks holds the outermost function of each goroutine that a process has started in the agent's own code, by goroutine ID.
type tasks map[string]string

func (ts tasks) count() map[string]int {
	counts := map[string]int{}
	for _, function := range ts {
		counts[function]++
	}
	return counts
}

// A census bounds the number of a process's tasks for each function. It takes several samples, since many goroutines are brief.
type census struct {
	standing tasks          // those that are in all samples
	most     map[string]int // the highest count in any sample
}

func (c *census) add(sample tasks) {
	if c.most == nil {
		c.standing = maps.Clone(sample)
		c.most = map[string]int{}
	}
	maps.DeleteFunc(c.standing, func(id, _ string) bool { return sample[id] == "" })
	for function, n := range sample.count() {
		c.most[function] = max(c.most[function], n)
	}
}

// compare returns an error if a function certainly runs more or less often than in an earlier census.
func (c census) compare(earlier census) error {
	least, leastEarlier := c.standing.count(), earlier.standing.count()
	for _, function := range slices.Sorted(maps.Keys(leastEarlier)) {
		if c.most[function] < leastEarlier[function] {
			return fmt.Errorf("%d goroutines run %s, and %d did before", c.most[function], function, leastEarlier[function])
		}
	}
	for _, function := range slices.Sorted(maps.Keys(least)) {
		if least[function] > earlier.most[function] {
			return fmt.Errorf("%d goroutines run %s, and %d did before", least[function], function, earlier.most[function])
		}
	}
	return nil
}

// takeCensus compares each agent with the first census of its process in its role, or records that one.
func (t *Tour) takeCensus() error {
	current := map[incumbent]census{}
	t.addSample(current)
	for began := t.cluster.World.Now(); ; {
		time.Sleep(censusInterval)
		incumbents := t.addSample(current)
		err := t.compareCensuses(incumbents, current)
		if err == nil {
			maps.Copy(current, t.censuses)
			t.censuses = current
			return nil
		}
		if t.cluster.World.Now()-began >= censusLimit {
			return err
		}
	}
}

func (t *Tour) compareCensuses(incumbents []incumbent, current map[incumbent]census) error {
	for _, i := range incumbents {
		if earlier, exists := t.censuses[i]; exists {
			if err := current[i].compare(earlier); err != nil {
				return fmt.Errorf("at %s, want the same tasks as before within %v; %w", i.agent, censusLimit, err)
			}
		}
	}
	return nil
}

// addSample adds the present tasks of the visited agents, which it returns.
func (t *Tour) addSample(to map[incumbent]census) (incumbents []incumbent) {
	byNode := goroutines.ByNode()
	for _, dc := range t.datacenters {
		leader, _ := leaderOf(t.cluster, dc)
		for _, agent := range dc.agents {
			i := incumbent{agent, t.cluster.World.Node(agent).Starts(), agent == leader.agent}
			c := to[i]
			c.add(t.comparableTasks(byNode[agent]))
			to[i] = c
			incumbents = append(incumbents, i)
		}
	}
	return incumbents
}

// comparableTasks returns those goroutines of a process whose number a lap must not change.
func (t *Tour) comparableTasks(all map[string]string) tasks {
	own := ownTasks(all)
	if t.cluster.Plan.Scenario.Agent.Sizes.Cache != 0 {
		// A small cache evicts results, and the order of the reads decides how many remain.
		maps.DeleteFunc(own, func(_, function string) bool { return strings.HasPrefix(function, goroutines.CacheRefresh) })
	}
	return own
}

// ownTasks returns those goroutines of a process that began in the agent's own code.
func ownTasks(all map[string]string) tasks {
	own := tasks{}
	for id, function := range all {
		if name, isOwn := strings.CutPrefix(function, goroutines.AgentPrefix); isOwn {
			own[id] = name
		}
	}
	return own
}
