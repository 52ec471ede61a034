package main

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"tribune/examples/values/client"
	"tribune/harness"
	"tribune/linearizability"
	"tribune/sim"
)

func TestMain(m *testing.M) { systems().Main(m) }

func systems() harness.Systems {
	nodes := []string{"a", "b", "c"}
	s := client.System(nodes, func(node string) sim.Main {
		return sim.Main{Func: main, Args: []string{"-name", node, "-peers", strings.Join(nodes, ",")}, Dir: "/data"}
	})
	s.Do = do
	s.MayPanic = true // etcd panics on some disk errors, for example if it cannot create its write-ahead log
	// etcd does not sync all directories that it creates, so it needs a file system with ordered metadata, such as
	// ext4. Otherwise a power failure can remove a member's data directory.
	s.Disk.Ordered = true
	s.Settle = 20 * time.Second
	return harness.Systems{"etcd": s}
}

// do performs an operation through clientv3. Each harness client keeps its clientv3.Client in c.Memory.
func do(ctx context.Context, c *harness.Client, o *linearizability.Op) error {
	etcd, ok := c.Memory.(*clientv3.Client)
	if !ok {
		var all []string
		for _, node := range c.Nodes {
			all = append(all, node+":2379")
		}
		var err error
		if etcd, err = clientv3.New(clientv3.Config{Endpoints: all, DialTimeout: time.Second}); err != nil {
			return fmt.Errorf("%w: %w", harness.ErrNotApplied, err)
		}
		c.Memory = etcd
	}
	if o.Kind == linearizability.Put {
		_, err := etcd.Put(ctx, o.Key, o.Value)
		return err
	}
	r, err := etcd.Get(ctx, o.Key)
	if err == nil && len(r.Kvs) > 0 {
		o.Found, o.Seen = true, string(r.Kvs[0].Value)
	}
	return err
}

func TestEtcd(t *testing.T) { client.Holds(t, systems(), "etcd", 5) }
