package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"tribune/examples/values/client"
	"tribune/harness"
	"tribune/sim"
	"tribune/sim/simdisk"
)

func TestMain(m *testing.M) { systems().Main(m) }

const config = `
server_name: %s
jetstream { store_dir: /data, max_memory_store: 64MB, max_file_store: 1GB, sync_interval: %s }
cluster { name: test, port: 6222, routes: ["nats://a:6222", "nats://b:6222", "nats://c:6222"], no_advertise: true }
`

// stoppedMetaGroup is a known problem: the server logs "Critical write error", and stays up.
var stoppedMetaGroup = harness.Accepted{
	Kind: harness.KindFinalReadFails, Text: "JetStream system temporarily unavailable",
	Reason: "a server whose meta group has stopped after a disk error refuses all new consumers of the cluster",
}

func systems() harness.Systems {
	cluster := func(syncInterval string) harness.System {
		return harness.System{
			Nodes: []string{"a", "b", "c"},
			Main: func(node string) sim.Main {
				return sim.Main{Func: main, Dir: "/data", Files: map[string]string{"nats.conf": fmt.Sprintf(config, node, syncInterval)}}
			},
			Workload: harness.Log[jetstream.JetStream]{Connect: connect, Close: disconnect, Append: publish, Subscribe: subscribe},
			Roles:    map[string]func() string{"leader": nil},
			AskState: streamRole,
			Accept:   []harness.Accepted{stoppedMetaGroup},
			Disk:     simdisk.Options{Ordered: true},
			Duration: 20 * time.Second,
			Settle:   20 * time.Second, // an election can take 9 s
		}
	}
	return harness.Systems{"default": cluster("2m"), "synced": cluster("always")}
}

func connect(_ context.Context, c *harness.Client) (jetstream.JetStream, error) {
	conn, err := nats.Connect(c.At, nats.ErrorHandler(func(*nats.Conn, *nats.Subscription, error) {}))
	if err != nil {
		return nil, err
	}
	return jetstream.New(conn)
}

func disconnect(js jetstream.JetStream) error {
	js.Conn().Close()
	return nil
}

// publish appends a message. If no stream listens to the subject, it creates one with three replicas.
func publish(ctx context.Context, js jetstream.JetStream, log, value string) (int64, error) {
	ack, err := js.Publish(ctx, log, []byte(value), jetstream.WithRetryAttempts(0))
	if errors.Is(err, jetstream.ErrNoStreamResponse) {
		_, createErr := js.CreateStream(ctx, jetstream.StreamConfig{Name: log, Replicas: 3})
		return 0, errors.Join(harness.ErrNotApplied, err, createErr)
	}
	if err != nil {
		return 0, err
	}
	return int64(ack.Sequence), nil
}

func subscribe(ctx context.Context, js jetstream.JetStream, log string, from int64, deliver func(harness.Message)) error {
	consumer, err := js.OrderedConsumer(ctx, log, jetstream.OrderedConsumerConfig{
		DeliverPolicy: jetstream.DeliverByStartSequencePolicy, OptStartSeq: uint64(max(from, 1)),
		InactiveThreshold: 5 * time.Second,
		MaxResetAttempts:  1, // further attempts would ignore ctx
	})
	if err != nil {
		return err
	}
	messages, err := consumer.Messages()
	if err != nil {
		return err
	}
	defer messages.Stop()
	for {
		m, err := messages.Next(jetstream.NextContext(ctx))
		if err != nil {
			return err
		}
		meta, err := m.Metadata()
		if err != nil {
			return err
		}
		deliver(harness.Message{Offset: int64(meta.Sequence.Stream), Value: string(m.Data())})
	}
}

// streamRole asks whether a node leads the stream. Its log would only say when it begins to.
func streamRole(ctx context.Context, c *harness.Client) (harness.State, error) {
	if c.Memory == nil {
		js, err := connect(ctx, c)
		if err != nil {
			return harness.State{}, err
		}
		c.Memory = js
	}
	js := c.Memory.(jetstream.JetStream)
	stream, err := js.Stream(ctx, "x")
	if err != nil {
		c.Memory = nil
		return harness.State{}, errors.Join(err, disconnect(js))
	}
	if cluster := stream.CachedInfo().Cluster; cluster != nil && cluster.Leader == c.At {
		return harness.State{Role: "leader"}, nil
	}
	return harness.State{}, nil
}

func TestBug(t *testing.T) {
	system := "default"
	if os.Getenv("FIXED") != "" { // current releases have the same default, so the control changes the setting
		system = "synced"
	}
	client.Finds(t, systems(), system)
}
