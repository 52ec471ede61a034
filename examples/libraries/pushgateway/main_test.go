// Package pushgateway tests the unmodified Prometheus Pushgateway, to which programs push metrics for Prometheus to
// scrape. It keeps the metrics in memory, and writes them to a file periodically and on a graceful shutdown.
package pushgateway

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"testing"

	"tribune/examples/values/client"
	"tribune/harness"
	"tribune/linearizability"
	"tribune/sim"
)

func TestMain(m *testing.M) { systems().Main(m) }

func systems() harness.Systems {
	s := client.Independent([]string{"a", "b"}, func(string) sim.Main {
		return sim.Main{
			Package: "github.com/prometheus/pushgateway", Args: []string{"--persistence.file=metrics"}, Dir: "/data",
		}
	})
	s.Generate = func(c *harness.Client) linearizability.Op {
		o := client.Generate(c)
		o.Key = c.At
		if o.Kind == linearizability.Put { // metrics are numbers
			o.Value = fmt.Sprint(c.Operations*100 + int(c.Name[len(c.Name)-1]-'0'))
		}
		return o
	}
	s.Do = do
	// No kills or power failures: they lose the metrics that are not in the file yet.
	s.Faults.Kinds = []string{
		"partition", "loss", "slow-link", "flap", "reset", "pause", "restart", "clock-jump", "clock-drift",
	}
	return harness.Systems{"pushgateway": s}
}

func TestMetricsAreCurrent(t *testing.T) { client.Holds(t, systems(), "pushgateway", 10) }

// do pushes the metric of a job, or reads it.
func do(ctx context.Context, c *harness.Client, o *linearizability.Op) error {
	method, path, body := http.MethodGet, "/metrics", ""
	if o.Kind == linearizability.Put {
		method, path, body = http.MethodPut, "/metrics/job/"+o.Key, "finished "+o.Value+"\n"
	}
	r, err := http.NewRequestWithContext(ctx, method, "http://"+c.At+":9091"+path, strings.NewReader(body))
	if err != nil {
		return err
	}
	resp, err := http.DefaultClient.Do(r)
	if err != nil {
		return err
	}
	defer func() { _ = resp.Body.Close() }() // the response is only read
	if resp.StatusCode != http.StatusOK {
		return fmt.Errorf("%s", resp.Status)
	}
	if o.Kind == linearizability.Put {
		_, err := io.Copy(io.Discard, resp.Body)
		return err
	}
	metric := fmt.Sprintf("finished{instance=\"\",job=%q} ", o.Key)
	lines := bufio.NewScanner(resp.Body)
	for lines.Scan() {
		if text, ok := strings.CutPrefix(lines.Text(), metric); ok {
			value, err := strconv.ParseFloat(text, 64)
			if err != nil {
				return err
			}
			o.Found, o.Seen = true, fmt.Sprint(int(value))
		}
	}
	return lines.Err()
}
