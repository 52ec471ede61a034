package queue_test

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"strings"
	"testing"

	"tribune/examples/queue"
	"tribune/harness"
	"tribune/linearizability"
	"tribune/sim"
	"tribune/sim/nemesis"
)

func TestMain(m *testing.M) { systems().Main(m) }

// The kinds of operations. The default check does not support them.
const (
	add  linearizability.Kind = "add"
	take linearizability.Kind = "take"
	done linearizability.Kind = "done"
)

func systems() harness.Systems {
	return harness.Systems{"queue": {
		Nodes:     []string{"q"},
		Main:      func(string) sim.Main { return sim.Main{Func: queue.Main, Dir: "/queue"} },
		Generate:  generate,
		Do:        do,
		Anomalies: check,
		Faults:    nemesis.Mix{Kinds: []string{"loss", "pause", "kill", "power", "disk-slow"}},
	}}
}

// generate returns an operation: add a job, take one, or report one as done. Client.Memory holds the client's
// current job.
func generate(c *harness.Client) linearizability.Op {
	if job, working := c.Memory.(string); working && c.Rand().IntN(4) == 0 {
		c.Memory = nil
		return linearizability.Op{Kind: done, Value: job}
	}
	if c.Rand().IntN(2) == 0 {
		return linearizability.Op{Kind: add, Value: fmt.Sprintf("%s-%d", c.Name, c.Operations)}
	}
	return linearizability.Op{Kind: take}
}

func do(ctx context.Context, c *harness.Client, o *linearizability.Op) error {
	address := fmt.Sprintf("http://%s:7000/%s?job=%s", c.At, o.Kind, url.QueryEscape(o.Value))
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, address, nil)
	if err != nil {
		return err
	}
	resp, err := http.DefaultClient.Do(r)
	if err != nil {
		return err
	}
	defer func() { _ = resp.Body.Close() }() // the response is only read
	b, err := io.ReadAll(resp.Body)
	if err != nil {
		return err
	}
	if resp.StatusCode != http.StatusOK {
		return fmt.Errorf("%s: %s", resp.Status, b)
	}
	if o.Seen = string(b); o.Seen != "" {
		c.Memory = o.Seen
	}
	return nil
}

// check finds jobs that were handed out during another lease, or after they were done. It measures
// from the call of the first take to the return of the second, an upper bound of the time between them on the
// server, so network delays cause no false positives. A fast or jumping clock on the server would cause some, but
// the faults here do not change clocks.
func check(history []linearizability.Op) (anomalies []linearizability.Anomaly) {
	taken := map[string]int{}    // by job: history index of its last take
	finished := map[string]int{} // by job: history index of its done operation
	for i, o := range history {  // in order of return
		if o.Outcome != linearizability.OK {
			continue
		}
		if o.Kind == done {
			finished[o.Value] = i
		}
		if o.Kind != take || o.Seen == "" {
			continue
		}
		if doneIndex, ok := finished[o.Seen]; ok && o.Call > history[doneIndex].Return {
			text := fmt.Sprintf("client %d got %s at %.3f s, done at %.3f s", o.Client, o.Seen, o.Return.Seconds(),
				history[doneIndex].Return.Seconds())
			anomalies = append(anomalies, linearizability.Anomaly{
				Kind: "a finished job is handed out", Text: text, Ops: []int{i, doneIndex},
			})
		}
		if first, ok := taken[o.Seen]; ok && o.Return < history[first].Call+queue.Lease {
			previous := history[first]
			text := fmt.Sprintf("client %d got %s at %.3f s, and client %d had it since %.3f s", o.Client, o.Seen,
				o.Return.Seconds(), previous.Client, previous.Return.Seconds())
			anomalies = append(anomalies, linearizability.Anomaly{
				Kind: "two workers have the same job", Text: text, Ops: []int{i, first},
			})
		}
		taken[o.Seen] = i
	}
	return anomalies
}

func TestLongFindFindsQueueBug(t *testing.T) {
	if os.Getenv("TRIBUNE_LONG") == "" {
		t.Skip("long test; set TRIBUNE_LONG=1")
	}
	f, err := systems().Find(t.Context(), "queue", harness.Search{Logf: t.Logf})
	if err != nil {
		t.Fatal(err)
	}
	if f == nil {
		t.Fatal("Find(queue) = nil, want a failing case")
	}
	t.Log(f)
	if n := len(f.Smallest.Case.Faults); n != 1 {
		t.Errorf("the smallest case has %d faults, want one", n)
	}
	if want := "two workers have the same job"; !strings.HasPrefix(f.Smallest.Problem, want) {
		t.Errorf("Smallest.Problem = %q, want prefix %q", f.Smallest.Problem, want)
	}
}

func TestStoredCaseStillFails(t *testing.T) {
	c, err := harness.Load("testdata/restart.yaml")
	if err != nil {
		t.Fatal(err)
	}
	r, err := systems().Run(t.Context(), c)
	if err != nil {
		t.Fatal(err)
	}
	if !strings.HasPrefix(r.Problem, "two workers have the same job") {
		t.Errorf("Run() = %q, want the anomaly of two workers with the same job", r.Problem)
	}
	c.Faults = nil
	if r, err = systems().Run(t.Context(), c); err != nil || r.Problem != "" {
		t.Errorf("Run() without faults = %q, %v; want no problem", r.Problem, err)
	}
}
