//go:build linux

package main

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"testing"
	"time"

	"tribune/harness"
	"tribune/linearizability"
	"tribune/sim"
	"tribune/sim/nemesis"
)

func TestMain(m *testing.M) { systems().Main(m) }

func systems() harness.Systems {
	server := func(faults nemesis.Mix, args ...string) harness.System {
		return harness.System{
			Nodes: []string{"a"},
			Main:  func(string) sim.Main { return sim.Main{Func: main, Args: args} },
			Generate: func(c *harness.Client) linearizability.Op {
				return linearizability.Op{Kind: "echo", Value: fmt.Sprintln(c.Name, c.Operations)}
			},
			Do:       exchange,
			Check:    checkEchoes,
			Faults:   faults,
			Clients:  1, // the connections of further clients would push those of the first through the queue
			Duration: 10 * time.Second,
			Settle:   5 * time.Second,
		}
	}
	// A restart empties the listener's queue, so it would hide what an earlier fault has caused.
	noRestarts := nemesis.Mix{Kinds: []string{"pause", "loss", "reset"}}
	return harness.Systems{
		"edge":             server(noRestarts),
		"level":            server(noRestarts, "-level"),
		"level-all-faults": server(nemesis.Mix{}, "-level"),
	}
}

// exchange sends a line over a new connection, and reads the response.
func exchange(ctx context.Context, c *harness.Client, o *linearizability.Op) error {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", c.At+":7000")
	if err != nil {
		return err
	}
	defer func() { _ = conn.Close() }() // the response has arrived, or the operation has failed
	deadline, _ := ctx.Deadline()
	if err := conn.SetDeadline(deadline); err != nil {
		return err
	}
	if _, err := conn.Write([]byte(o.Value)); err != nil {
		return err
	}
	line, err := bufio.NewReader(conn).ReadString('\n')
	if err == nil {
		o.Seen = line
	}
	return err
}

func checkEchoes(history []linearizability.Op) string {
	for _, o := range history {
		if o.Seen != "" && o.Seen != o.Value {
			return fmt.Sprintf("the echo of %q is %q", o.Value, o.Seen)
		}
	}
	return ""
}

func TestEdgeTriggeredListenerStalls(t *testing.T) {
	f, err := systems().Find(t.Context(), "edge", harness.Search{Logf: t.Logf})
	if err != nil {
		t.Fatal(err)
	}
	if want := harness.KindNothingWorks; f == nil || f.Kind != want {
		t.Fatalf("Find(edge) = %v, want %s", f, want)
	}
	t.Log(f)
}

func TestLevelTriggeredListenerRecovers(t *testing.T) {
	for _, system := range []string{"level", "level-all-faults"} {
		systems().Test(t, system, harness.Search{Last: 10})
	}
}
