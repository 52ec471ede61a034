package workload

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/hashicorp/consul/api"

	"tribune/impl/cli"
	"tribune/scenarios/internal/invariant"
	"tribune/sim"
	"tribune/sim/trace"
)

var saversGroup = Group{
	Key: "savers", Nodes: "save", Most: 1,
	Does: "save snapshots and decode them",
}

const saveEvery = 5 * time.Second

// savers is the workload of clients that take backups.
type savers struct {
	*shared
	noResults
	nodes []*sim.Node
}

func newSavers(s *shared) Workload { return &savers{shared: s, nodes: s.addGroup(saversGroup)} }

// Start implements Workload.
func (s *savers) Start() []*sim.Node {
	return s.start(s.nodes, 0, func(ctx context.Context, c *client) {
		c.repeatOnRandomAgent(ctx, saveEvery, func(ctx context.Context) error {
			key, err := c.putNewKey(ctx)
			if err != nil {
				return err
			}
			content, _, err := c.saveSnapshot(ctx)
			if err != nil {
				return err
			}
			if err := os.WriteFile("/saved.snap", content, 0o600); err != nil {
				return err
			}
			records, err := tribune("snapshot", "decode", "/saved.snap")
			c.checkSaved(key, records, err)
			return nil
		})
	})
}

func (c *client) checkSaved(key, records string, err error) {
	if err == nil && !strings.Contains(records, strconv.Quote(key)) {
		err = fmt.Errorf("it lacks the key %s", key)
	}
	if err != nil {
		invariant.CompleteSnapshots.Violate(c.World, "%s saved a snapshot: %v", c.name, err)
	}
}

// repeatOnRandomAgent is like repeat, but picks one of c.agents for each iteration. It records the outcomes.
func (c *client) repeatOnRandomAgent(ctx context.Context, interval time.Duration, iterate func(context.Context) error) {
	c.repeat(ctx, interval, func(ctx context.Context) {
		c.current = c.rng.IntN(len(c.apis))
		err := iterate(ctx)
		c.World.Recordf(trace.Op, c.name, c.agents[c.current], "iteration ends: %v", err)
	})
}

// putNewKey writes a key that nobody else writes or deletes.
func (c *client) putNewKey(ctx context.Context) (key string, err error) {
	key = "backup/" + c.newValue()
	_, err = c.apis[c.current].KV().Put(&api.KVPair{Key: key}, (&api.WriteOptions{}).WithContext(ctx))
	return key, err
}

func (c *client) saveSnapshot(ctx context.Context) (content []byte, index uint64, err error) {
	body, meta, err := c.apis[c.current].Snapshot().Save(
		(&api.QueryOptions{Token: c.managementSecret}).WithContext(ctx))
	if err != nil {
		return nil, 0, err
	}
	defer body.Close()
	content, err = io.ReadAll(body)
	return content, meta.LastIndex, err
}

// tribune runs a CLI command on the caller's node, and returns its output. The command must not need an agent.
func tribune(args ...string) (string, error) {
	var stdout, stderr strings.Builder
	if cli.Run(cli.Env{Stdout: &stdout, Stderr: &stderr}, args) != 0 {
		return "", errors.New(strings.TrimSpace(stderr.String()))
	}
	return stdout.String(), nil
}
