// Package inbucket tests the unmodified mail server Inbucket. Clients send mail over SMTP, and read the latest
// message of a mailbox over HTTP.
package inbucket

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/smtp"
	"testing"
	"time"

	"tribune/examples/values/client"
	"tribune/harness"
	"tribune/linearizability"
	"tribune/sim"
)

func TestMain(m *testing.M) { systems().Main(m) }

func systems() harness.Systems {
	s := client.System([]string{"mail"}, func(string) sim.Main {
		return sim.Main{
			Package: "github.com/inbucket/inbucket/v3/cmd/inbucket", Dir: "/data",
			Env: []string{"INBUCKET_STORAGE_TYPE=file", "INBUCKET_STORAGE_PARAMS=path:/data", "INBUCKET_LOGLEVEL=warn"},
		}
	})
	s.Do = do
	s.Every = 500 * time.Millisecond
	// Inbucket rewrites the index of a mailbox in place and never syncs, so it does not tolerate crashes or disk
	// faults.
	s.Faults.Kinds = []string{"partition", "loss", "slow-link", "flap", "reset", "pause", "clock-jump", "clock-drift"}
	return harness.Systems{"inbucket": s}
}

func TestLatestMessageIsCurrent(t *testing.T) { client.Holds(t, systems(), "inbucket", 5) }

func do(ctx context.Context, c *harness.Client, o *linearizability.Op) error {
	if o.Kind == linearizability.Put {
		return send(ctx, c.At, o.Key, o.Value)
	}
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+c.At+":9000/api/v1/mailbox/"+o.Key+"/latest", nil)
	if err != nil {
		return err
	}
	resp, err := http.DefaultClient.Do(r)
	if err != nil {
		return err
	}
	defer func() { _ = resp.Body.Close() }() // the response is only read
	switch resp.StatusCode {
	case http.StatusNotFound:
		return nil
	case http.StatusOK:
		var message struct{ Subject string }
		err := json.NewDecoder(resp.Body).Decode(&message)
		o.Found, o.Seen = true, message.Subject
		return err
	}
	return errors.New(resp.Status)
}

func send(ctx context.Context, node, mailbox, subject string) error {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", node+":2500")
	if err != nil {
		return fmt.Errorf("%w: %w", harness.ErrNotApplied, err)
	}
	defer func() { _ = conn.Close() }() // the response has arrived, or is too late
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	c, err := smtp.NewClient(conn, node)
	if err != nil {
		return err
	}
	if err := errors.Join(c.Mail("client@example.com"), c.Rcpt(mailbox+"@example.com")); err != nil {
		return err
	}
	w, err := c.Data()
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(w, "From: client@example.com\r\nSubject: %s\r\n\r\nHello.\r\n", subject)
	return errors.Join(err, w.Close())
}
