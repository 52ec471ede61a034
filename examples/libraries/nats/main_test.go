package main

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"tribune/examples/values/client"
	"tribune/harness"
	"tribune/linearizability"
	"tribune/sim"
	"tribune/sim/nemesis"
)

func TestMain(m *testing.M) { systems().Main(m) }

func systems() harness.Systems {
	nodes := []string{"a", "b", "c"}
	s := client.System(nodes, func(node string) sim.Main {
		return sim.Main{Func: main, Args: []string{"-name", node, "-peers", strings.Join(nodes, ",")}, Dir: "/data"}
	})
	s.Do, s.Anomalies = do, findLostMessages
	// After a disk error or a full disk, a server may disable JetStream until its next start.
	s.Faults = nemesis.Mix{Kinds: []string{"kill", "restart", "pause", "partition", "loss", "reset"}}
	s.Settle, s.Every = 30*time.Second, 500*time.Millisecond
	s.Generate = func(c *harness.Client) linearizability.Op {
		if c.Rand().IntN(20) == 0 {
			return linearizability.Op{Kind: list, Key: "messages"}
		}
		message := fmt.Sprintf("%s-%d", c.Name, c.Operations)
		return linearizability.Op{Kind: linearizability.Put, Key: "messages", Value: message}
	}
	return harness.Systems{"nats": s}
}

// list reads all messages of the stream.
const list linearizability.Kind = "list"

// session is the state of a client.
type session struct {
	js      jetstream.JetStream
	created bool // the stream exists
}

// do publishes a message to a stream with three replicas, or reads all messages.
func do(ctx context.Context, c *harness.Client, o *linearizability.Op) error {
	s, ok := c.Memory.(*session)
	if !ok {
		conn, err := nats.Connect("a,b,c", nats.MaxReconnects(-1), nats.ReconnectWait(100*time.Millisecond))
		if err != nil {
			return fmt.Errorf("%w: %w", harness.ErrNotApplied, err)
		}
		js, err := jetstream.New(conn)
		if err != nil {
			return fmt.Errorf("%w: %w", harness.ErrNotApplied, err)
		}
		s = &session{js: js}
		c.Memory = s
	}
	if !s.created {
		config := jetstream.StreamConfig{Name: "S", Subjects: []string{"s"}, Replicas: 3}
		if _, err := s.js.CreateOrUpdateStream(ctx, config); err != nil {
			return fmt.Errorf("%w: %w", harness.ErrNotApplied, err)
		}
		s.created = true
	}
	if o.Kind != list {
		_, err := s.js.Publish(ctx, "s", []byte(o.Value))
		return err
	}
	stream, err := s.js.Stream(ctx, "S")
	if err != nil {
		return err
	}
	consumer, err := stream.OrderedConsumer(ctx, jetstream.OrderedConsumerConfig{})
	if err != nil {
		return err
	}
	info, err := stream.Info(ctx)
	if err != nil {
		return err
	}
	var values []string
	for uint64(len(values)) < info.State.Msgs {
		// One request for all: with one for each message, a slow server would not finish in time.
		batch, err := consumer.Fetch(int(info.State.Msgs)-len(values), jetstream.FetchMaxWait(time.Second))
		if err != nil {
			return err
		}
		for m := range batch.Messages() {
			values = append(values, string(m.Data()))
		}
		if err := batch.Error(); err != nil {
			return err
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
	}
	o.Found, o.Seen = true, strings.Join(values, " ")
	return nil
}

// findLostMessages finds messages that were acknowledged before the last successful read began, but are missing
// from it.
func findLostMessages(history []linearizability.Op) (anomalies []linearizability.Anomaly) {
	last := -1
	for i, o := range history {
		if o.Kind == list && o.Outcome == linearizability.OK {
			last = i
		}
	}
	if last < 0 {
		return nil
	}
	found := map[string]bool{}
	for value := range strings.FieldsSeq(history[last].Seen) {
		found[value] = true
	}
	for i, o := range history {
		if o.Kind != list && o.Outcome == linearizability.OK && o.Return < history[last].Call && !found[o.Value] {
			text := fmt.Sprintf("client %d had published %s, acknowledged at %.3f s, and client %d does not find it at %.3f s",
				o.Client, o.Value, o.Return.Seconds(), history[last].Client, history[last].Call.Seconds())
			anomalies = append(anomalies, linearizability.Anomaly{
				Kind: "a message is lost", Text: text, Ops: []int{i, last},
			})
		}
	}
	return anomalies
}

func TestJetStream(t *testing.T) { client.Holds(t, systems(), "nats", 5) }
