//go:build interop

// Package tribune tests three of Tribune's servers through Consul's Go client: as a store whose watches are blocking
// queries, as a lock that belongs to a session, and as a database whose transactions commit with check-and-set.
package tribune

import (
	"context"
	"flag"
	"net/http"
	"testing"
	"time"

	"github.com/hashicorp/consul/api"

	"tribune/harness"
	"tribune/sim"
)

var cases = flag.Uint64("cases", 1, "the number of cases of each test")

func TestMain(m *testing.M) { systems().Main(m) }

func systems() harness.Systems {
	cluster := func(w harness.Workload) harness.System {
		return harness.System{Nodes: []string{"a", "b", "c"}, Main: server, Workload: w, Duration: 20 * time.Second}
	}
	return harness.Systems{"store": cluster(store()), "lock": cluster(lock()), "transactions": cluster(transactions())}
}

func server(node string) sim.Main {
	return sim.Main{Package: "tribune/cmd/tribune", Args: []string{
		"agent", "-server", "-bootstrap-expect=3", "-node=" + node, "-data-dir=/data", "-client=0.0.0.0",
		"-retry-join=a", "-retry-join=b", "-retry-join=c", "-retry-interval=1s",
	}}
}

func connect(_ context.Context, c *harness.Client) (*api.Client, error) {
	// Without idle connections, there is nothing to close.
	return api.NewClient(&api.Config{Address: c.At + ":8500", Transport: &http.Transport{DisableKeepAlives: true}})
}

func reading(ctx context.Context) *api.QueryOptions {
	return (&api.QueryOptions{RequireConsistent: true}).WithContext(ctx)
}

func writing(ctx context.Context) *api.WriteOptions { return new(api.WriteOptions).WithContext(ctx) }

func TestStore(t *testing.T) { systems().Test(t, "store", harness.Search{Last: *cases}) }

func TestTransactions(t *testing.T) { systems().Test(t, "transactions", harness.Search{Last: *cases}) }

func TestLock(t *testing.T) { systems().Test(t, "lock", harness.Search{Last: *cases}) }
