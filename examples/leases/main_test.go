package main

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"testing"
	"time"

	"tribune/harness"
	"tribune/sim"
)

func TestMain(m *testing.M) { systems().Main(m) }

func systems() harness.Systems {
	leases := func(args ...string) harness.System {
		return harness.System{
			Nodes: []string{"a"},
			Main:  func(string) sim.Main { return sim.Main{Func: main, Args: args} },
			Workload: harness.Lock[string]{ // a connection is just the URL of a node
				Connect: func(_ context.Context, c *harness.Client) (string, error) { return "http://" + c.At + ":8080", nil },
				Acquire: acquire,
				Lease:   2 * time.Second, // less than ttl, since the node's clock may drift by 10%
			},
			Duration: 4 * time.Second,
			Settle:   4 * time.Second,
		}
	}
	return harness.Systems{"leases": leases(), "waits": leases("-wait")}
}

func acquire(ctx context.Context, url, _ string) (harness.Grant, error) {
	id, err := post(ctx, url+"/acquire")
	release := func(ctx context.Context) error {
		_, err := post(ctx, url+"/release/"+id)
		return err
	}
	return harness.Grant{Release: release}, err
}

// post returns the body of the response, or harness.ErrLocked for the status 409.
func post(ctx context.Context, url string) (string, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, url, nil)
	if err != nil {
		return "", err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return "", err
	}
	defer func() { _ = response.Body.Close() }() // the response is only read
	body, err := io.ReadAll(response.Body)
	switch response.StatusCode {
	case http.StatusOK:
		return string(body), err
	case http.StatusConflict:
		return "", harness.ErrLocked
	}
	return "", fmt.Errorf("%s: %s", response.Status, body)
}

func TestRestartForgetsTheLease(t *testing.T) {
	f, err := systems().Find(t.Context(), "leases", harness.Search{Logf: t.Logf})
	if err != nil {
		t.Fatal(err)
	}
	if want := harness.KindTwoHolders; f == nil || f.Kind != want {
		t.Fatalf("Find(leases) = %v, want %s", f, want)
	}
	t.Log(f)
}

func TestWaitingKeepsTheLeaseExclusive(t *testing.T) {
	systems().Test(t, "waits", harness.Search{Last: 10})
}
