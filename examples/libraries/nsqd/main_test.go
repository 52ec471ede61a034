// Package nsqd tests the unmodified NSQ message broker. The broker delivers each message at least once, and writes its
// in-memory messages to disk on a graceful shutdown. A killed process loses them, as documented.
package nsqd

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/nsqio/go-nsq"

	"tribune/examples/values/client"
	"tribune/harness"
	"tribune/linearizability"
	"tribune/sim"
	"tribune/sim/nemesis"
)

func TestMain(m *testing.M) { systems().Main(m) }

func TestMessagesAreDelivered(t *testing.T) { client.Holds(t, systems(), "nsqd", 10) }

// TestKillLosesMessages checks that a lost message is detected.
func TestKillLosesMessages(t *testing.T) {
	f, err := systems().Find(t.Context(), "killed", harness.Search{Last: 10, Logf: t.Logf, Shrink: time.Second})
	if err != nil {
		t.Fatal(err)
	}
	if f == nil || !strings.Contains(f.String(), lostMessage) {
		t.Errorf("Find with kills = %v, want a failure with %q", f, lostMessage)
	}
}

const (
	publish linearizability.Kind = "publish"
	consume linearizability.Kind = "consume"

	lostMessage = "a message is lost"
)

func systems() harness.Systems {
	s := harness.System{
		Nodes: []string{"q"},
		Main: func(string) sim.Main {
			// With such a small in-memory queue, many messages pass through the disk queue.
			args := []string{"--mem-queue-size=2", "--max-bytes-per-file=1024", "--msg-timeout=1s"}
			return sim.Main{Package: "github.com/nsqio/nsq/apps/nsqd", Args: args, Dir: "/data"}
		},
		Generate: generate, Do: do, Anomalies: findAnomalies,
		Faults: nemesis.Mix{Kinds: []string{
			"partition", "loss", "slow-link", "flap", "reset", "pause", "restart", "clock-drift", "disk-slow", "disk-stall",
		}},
	}
	withKills := s
	withKills.Faults = nemesis.Mix{Kinds: []string{"kill"}, Percent: 100}
	return harness.Systems{"nsqd": s, "killed": withKills}
}

func generate(c *harness.Client) linearizability.Op {
	if c.Rand().IntN(4) == 0 {
		return linearizability.Op{Kind: consume}
	}
	return linearizability.Op{Kind: publish, Value: fmt.Sprintf("%s-%d", c.Name, c.Operations)}
}

// do publishes a message, or consumes some, over a new connection with NSQ's protocol.
func do(ctx context.Context, c *harness.Client, o *linearizability.Op) error {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", c.At+":4150")
	if err != nil {
		return fmt.Errorf("%w: %w", harness.ErrNotApplied, err)
	}
	defer func() { _ = conn.Close() }() // nsqd redelivers unfinished messages
	deadline, _ := ctx.Deadline()
	if err := conn.SetDeadline(deadline); err != nil {
		return err
	}
	command := nsq.Subscribe("jobs", "workers")
	if o.Kind == publish {
		command = nsq.Publish("jobs", []byte(o.Value))
	}
	if _, err := conn.Write(nsq.MagicV2); err != nil {
		return err
	}
	if _, err := command.WriteTo(conn); err != nil {
		return err
	}
	r := bufio.NewReader(conn)
	switch _, response, err := nsq.ReadUnpackedResponse(r); {
	case err != nil:
		return err
	case string(response) != "OK":
		return fmt.Errorf("%s: %s", command, response)
	case o.Kind == consume:
		o.Seen = strings.Join(receive(conn, r, deadline), " ")
	}
	return nil
}

// receive acknowledges (FIN) the messages that arrive within a short time, and returns their bodies even if the
// connection fails.
func receive(conn net.Conn, r *bufio.Reader, deadline time.Time) (bodies []string) {
	const wait = 400 * time.Millisecond // nsqd buffers its output for up to 250 ms
	if time.Until(deadline) < 2*wait || conn.SetDeadline(time.Now().Add(wait)) != nil {
		return nil
	}
	for _, err := nsq.Ready(100).WriteTo(conn); err == nil; {
		kind, frame, readErr := nsq.ReadUnpackedResponse(r)
		if readErr != nil || kind != nsq.FrameTypeMessage {
			break
		}
		var m *nsq.Message
		if m, err = nsq.DecodeMessage(frame); err == nil {
			bodies = append(bodies, string(m.Body))
			_, err = nsq.Finish(m.ID).WriteTo(conn)
		}
	}
	return bodies
}

// findAnomalies finds delivered messages that were never published, and messages that nsqd acknowledged but never
// delivered. Only messages acknowledged more than gracePeriod before the last operation began must be delivered.
func findAnomalies(history []linearizability.Op) (anomalies []linearizability.Anomaly) {
	const gracePeriod = 8 * time.Second
	published, received := map[string]bool{}, map[string]bool{}
	for _, o := range history {
		published[o.Value] = true
	}
	for i, o := range history {
		for _, body := range strings.Fields(o.Seen) {
			if received[body] = true; !published[body] {
				anomalies = append(anomalies, linearizability.Anomaly{
					Kind: "a message was never published", Text: body, Ops: []int{i},
				})
			}
		}
	}
	var lastCall time.Duration
	for _, o := range history {
		lastCall = max(lastCall, o.Call)
	}
	for i, o := range history {
		if o.Kind == publish && o.Outcome == linearizability.OK && o.Return < lastCall-gracePeriod &&
			!received[o.Value] {
			text := fmt.Sprintf("%s was acknowledged at %.3f s and never delivered", o.Value, o.Return.Seconds())
			anomalies = append(anomalies, linearizability.Anomaly{Kind: lostMessage, Text: text, Ops: []int{i}})
		}
	}
	return anomalies
}
