// Package serf tests the unmodified serf command, whose agents gossip about members and their tags.
package serf

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	rpc "github.com/hashicorp/serf/client"

	"tribune/examples/values/client"
	"tribune/harness"
	"tribune/linearizability"
	"tribune/sim"
)

func TestMain(m *testing.M) { systems().Main(m) }

var nodes = []string{"a", "b", "c"}

const config = `{
	"node_name": %q,
	"rpc_addr": "0.0.0.0:7373",
	"retry_join": [%q, %q],
	"retry_interval": "1s",
	"snapshot_path": "snapshot",
	"rejoin_after_leave": true
}`

func agent(node string) sim.Main {
	peers := slices.DeleteFunc(slices.Clone(nodes), func(n string) bool { return n == node })
	return sim.Main{
		Package: "github.com/hashicorp/serf/cmd/serf", Dir: "/data", Args: []string{"agent", "-config-file=serf.json"},
		Files: map[string]string{"serf.json": fmt.Sprintf(config, node, peers[0], peers[1])},
	}
}

func systems() harness.Systems {
	return harness.Systems{"serf": {
		Nodes: nodes, Main: agent, Generate: generate, Do: do,
		Every:     time.Second,
		Timeout:   10 * time.Second, // a change of tags returns after its broadcast
		Settle:    2 * time.Minute,
		Anomalies: checkMembers,
		Agree:     []linearizability.Op{{Kind: linearizability.Get, Key: "members"}},
	}}
}

func TestAgentsConverge(t *testing.T) { client.Holds(t, systems(), "serf", 5) }

// generate returns an operation that lists the members, or one that sets a tag of an agent.
func generate(c *harness.Client) linearizability.Op {
	if c.Rand().IntN(4) > 0 {
		return linearizability.Op{Kind: linearizability.Get, Key: "members"}
	}
	return linearizability.Op{Kind: linearizability.Put, Key: "tag", Value: fmt.Sprintf("%s-%d", c.Name, c.Operations)}
}

func do(ctx context.Context, c *harness.Client, o *linearizability.Op) error {
	agent, err := rpc.ClientFromConfig(&rpc.Config{Addr: c.At + ":7373", Timeout: 2 * time.Second})
	if err != nil {
		return fmt.Errorf("%w: %w", harness.ErrNotApplied, err)
	}
	defer func() { _ = agent.Close() }() // the response has arrived, or never will
	defer context.AfterFunc(ctx, func() { _ = agent.Close() })()
	if o.Kind == linearizability.Put {
		return agent.UpdateTags(map[string]string{o.Key: o.Value}, nil)
	}
	members, err := agent.MembersFiltered(nil, "alive", "")
	var alive []string
	for _, m := range members {
		alive = append(alive, m.Name+"="+m.Tags["tag"])
	}
	slices.Sort(alive)
	o.Found, o.Seen = true, strings.Join(alive, " ")
	return err
}

// checkMembers reports an anomaly unless the last operation read a complete member list. System.Agree checks that
// the other agents return the same list.
func checkMembers(history []linearizability.Op) []linearizability.Anomaly {
	last := history[len(history)-1]
	if len(strings.Fields(last.Seen)) == len(nodes) {
		return nil
	}
	return []linearizability.Anomaly{{
		Kind: "members are missing", Text: fmt.Sprintf("%s sees %s", last.ServedBy, last.Seen), Ops: []int{last.ID},
	}}
}
