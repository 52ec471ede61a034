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
	"tribune/scenarios/spec/invariant"
	"tribune/scenarios/workload/base"
	"tribune/sim"
)

var saversGroup = Group{
	Key: "savers", Nodes: "save", Most: 1,
	Does: "save snapshots and decode them",
}

const saveEvery = 5 * time.Second

// savers is the workload of clients that take backups.
type savers struct {
	*base.Env
	base.NoResults
	nodes []*sim.Node
}

func newSavers(s *base.Env) Workload { return &savers{Env: s, nodes: s.AddGroup(saversGroup)} }

// Start implements Workload.
func (s *savers) Start() []*sim.Node {
	return s.StartClients(s.nodes, 0, func(ctx context.Context, c *base.Client) {
		c.RepeatOnRandomAgent(ctx, saveEvery, func(ctx context.Context) error {
			key, err := putNewKey(ctx, c)
			if err != nil {
				return err
			}
			content, _, err := saveSnapshot(ctx, c)
			if err != nil {
				return err
			}
			if err := os.WriteFile("/saved.snap", content, 0o600); err != nil {
				return err
			}
			records, err := tribune("snapshot", "decode", "/saved.snap")
			checkSaved(c, key, records, err)
			return nil
		})
	})
}

func checkSaved(c *base.Client, key, records string, err error) {
	if err == nil && !strings.Contains(records, strconv.Quote(key)) {
		err = fmt.Errorf("it lacks the key %s", key)
	}
	if err != nil {
		invariant.CompleteSnapshots.Violate(c.World, "%s saved a snapshot: %v", c.Name, err)
	}
}

// putNewKey writes a key that nobody else writes or deletes.
func putNewKey(ctx context.Context, c *base.Client) (key string, err error) {
	key = "backup/" + c.NewValue()
	_, err = c.API().KV().Put(&api.KVPair{Key: key}, (&api.WriteOptions{}).WithContext(ctx))
	return key, err
}

func saveSnapshot(ctx context.Context, c *base.Client) (content []byte, index uint64, err error) {
	body, meta, err := c.API().Snapshot().Save(
		(&api.QueryOptions{Token: c.AdminSecret}).WithContext(ctx))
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
