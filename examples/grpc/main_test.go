package main

import (
	"context"
	"os"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"tribune/harness"
	"tribune/linearizability"
	"tribune/sim"
	"tribune/sim/nemesis"
)

func TestMain(m *testing.M) { systems().Main(m) }

func systems() harness.Systems {
	return harness.Systems{"grpc": {
		Nodes: []string{"store", "proxy"},
		Main: func(node string) sim.Main {
			if node == "proxy" {
				return sim.Main{Func: main, Args: []string{"-behind", "store:50051"}}
			}
			return sim.Main{Func: main}
		},
		Order: map[string]harness.Wait{"proxy": {For: "store:50051"}},
		Keys:  []string{"value"},
		Do:    do,
		IPv6:  true,
		// The value is only in memory, so no fault may end the store's process.
		Faults: nemesis.Mix{Kinds: []string{
			"partition", "loss", "slow-link", "flap", "gray", "reset", "pause", "clock-jump", "clock-drift",
		}},
	}}
}

func do(ctx context.Context, c *harness.Client, o *linearizability.Op) error {
	conns, ok := c.Memory.(map[string]*grpc.ClientConn)
	if !ok {
		conns = map[string]*grpc.ClientConn{}
		c.Memory = conns
	}
	if conns[c.At] == nil {
		conn, err := grpc.NewClient(c.At+":50051", grpc.WithTransportCredentials(insecure.NewCredentials()))
		if err != nil {
			return err
		}
		conns[c.At] = conn
	}
	old, err := Remote{conns[c.At]}.Swap(ctx, wrapperspb.String(o.Value))
	if o.Kind == linearizability.Get {
		o.Found, o.Seen = old.GetValue() != "", old.GetValue()
	}
	return err
}

func TestLongStoreAndProxyAreLinearizable(t *testing.T) {
	if os.Getenv("TRIBUNE_LONG") == "" {
		t.Skip("long test; set TRIBUNE_LONG=1")
	}
	systems().Test(t, "grpc", harness.Search{Last: 3})
}
