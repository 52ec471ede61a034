package main

import (
	"context"
	"fmt"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"tribune/examples/values/client"
	"tribune/harness"
	"tribune/linearizability"
	"tribune/netmodel"
	"tribune/sim"
	"tribune/sim/nemesis"
	"tribune/sim/simdisk"
)

func TestMain(m *testing.M) { systems().Main(m) }

func systems() harness.Systems {
	s := client.System([]string{"a"}, func(string) sim.Main { return sim.Main{Func: main, Dir: "/data"} })
	s.Do = do
	s.MayPanic = true // etcd panics when it cannot create its write-ahead log
	// The disk is slow. Its metadata is ordered, since bbolt does not sync the directory of a new file.
	s.Disk = simdisk.Options{Ordered: true, Sync: netmodel.Constant(100 * time.Millisecond)}
	s.Faults = nemesis.Mix{Kinds: []string{"power"}, Percent: 100}
	s.Settle = 20 * time.Second
	return harness.Systems{"etcd": s}
}

// do performs an operation through clientv3. Each harness client keeps its clientv3.Client in c.Memory.
func do(ctx context.Context, c *harness.Client, o *linearizability.Op) error {
	etcd, ok := c.Memory.(*clientv3.Client)
	if !ok {
		var err error
		config := clientv3.Config{Endpoints: []string{c.At + ":2379"}, DialTimeout: time.Second}
		config.Logger = zap.NewNop() // the default logger prints pointers, which may differ between runs
		if etcd, err = clientv3.New(config); err != nil {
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

func TestBug(t *testing.T) { client.Finds(t, systems(), "etcd") }
