// Package challtestsrv tests pebble-challtestsrv, a DNS server from Let's Encrypt, unmodified. Clients add TXT
// records over HTTP, and look them up.
package challtestsrv

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"tribune/examples/values/client"
	"tribune/harness"
	"tribune/linearizability"
	"tribune/sim"
)

func TestMain(m *testing.M) { systems().Main(m) }

func systems() harness.Systems {
	s := client.System([]string{"dns"}, func(string) sim.Main {
		return sim.Main{
			Package: "github.com/letsencrypt/pebble/v2/cmd/pebble-challtestsrv",
			Args:    []string{"-http01=", "-https01=", "-tlsalpn01=", "-doh="},
		}
	})
	s.Do = do
	s.Every = 2 * time.Second // few writes, since all records of a name must fit into a datagram
	// The records are only in memory, so no fault may end the process.
	s.Faults.Kinds = []string{"partition", "loss", "slow-link", "flap", "reset", "pause", "clock-jump", "clock-drift"}
	return harness.Systems{"challtestsrv": s}
}

func TestLastRecordIsCurrent(t *testing.T) { client.Holds(t, systems(), "challtestsrv", 5) }

// do adds a record to a name, or reads its last one.
func do(ctx context.Context, c *harness.Client, o *linearizability.Op) error {
	name := o.Key + ".test."
	if o.Kind == linearizability.Put {
		body := strings.NewReader(fmt.Sprintf(`{"host": %q, "value": %q}`, name, o.Value))
		r, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://"+c.At+":8055/set-txt", body)
		if err != nil {
			return err
		}
		resp, err := http.DefaultClient.Do(r)
		if err != nil {
			return err
		}
		if err := resp.Body.Close(); err != nil || resp.StatusCode == http.StatusOK {
			return err
		}
		return errors.New(resp.Status)
	}
	resolver := net.Resolver{PreferGo: true, Dial: func(ctx context.Context, network, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, c.At+":8053")
	}}
	records, err := resolver.LookupTXT(ctx, name)
	if e, ok := errors.AsType[*net.DNSError](err); ok && e.IsNotFound {
		return nil
	}
	if err == nil {
		o.Found, o.Seen = true, records[len(records)-1]
	}
	return err
}
