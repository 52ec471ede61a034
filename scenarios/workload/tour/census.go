package tour

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"tribune/scenarios/workload/goroutines"
)

// A task that has ended, or that runs twice, may do no visible harm for a long time. So each lap ends with a census of the
// agents' goroutines. A process must have the same tasks as when it first had its present role.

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
	c.keepCommon(sample)
	for function, n := range sample.count() {
		c.most[function] = max(c.most[function], n)
	}
}

// keepCommon makes only those tasks count as standing that are also in a sample.
func (c *census) keepCommon(sample tasks) {
	maps.DeleteFunc(c.standing, func(id, _ string) bool { return sample[id] == "" })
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

// takeCensus compares each agent with the first census of its process in its role, or records that one. beforeLap holds
// the goroutines of each node at the start of the lap.
func (t *Tour) takeCensus(beforeLap map[string]map[string]string) error {
	current := map[incumbent]census{}
	t.addSample(current)
	for began := t.cluster.World.Now(); ; {
		time.Sleep(censusInterval)
		incumbents := t.addSample(current)
		err := t.compareCensuses(incumbents, current)
		if err == nil {
			// A younger task need not go on. It may be a timer, such as the one that closes the connection to a departed server.
			for i, c := range current {
				c.keepCommon(beforeLap[i.agent])
			}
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
			c.add(ownTasks(byNode[agent]))
			to[i] = c
			incumbents = append(incumbents, i)
		}
	}
	return incumbents
}

// ownTasks returns those goroutines of a process that began in the agent's own code. It leaves out those that refresh
// cached results: a small cache evicts results, and those of an earlier client end some time after its token is revoked.
func ownTasks(all map[string]string) tasks {
	own := tasks{}
	for id, function := range all {
		name, isOwn := strings.CutPrefix(function, goroutines.AgentPrefix)
		if isOwn && !strings.HasPrefix(name, goroutines.CacheRefresh) {
			own[id] = name
		}
	}
	return own
}
