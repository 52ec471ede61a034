package main

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"tribune/cmd/internal/campaignflags"
)

const (
	// clientName, followed by the campaign's name, identifies a connection in NATS monitoring.
	clientName = "simctl campaign "
	// requestTimeout limits a request to NATS whose context has no deadline. A request sent during a leader election
	// may get no response.
	requestTimeout = 5 * time.Second
	// pingInterval is the time between two pings. The client leaves a server that has missed two, as after a power
	// failure. With the default of nats.go that can take longer than maxOutage.
	pingInterval = 5 * time.Second
	// writeTimeout limits a write to a server that takes no more data. No pings are sent during that time.
	writeTimeout = 3 * pingInterval
	// maxOutage is how long retry repeats an operation that keeps failing.
	maxOutage = 5 * time.Minute
)

// clientOptions configures a client that reconnects after network errors, and when its server falls silent.
func clientOptions(o campaignflags.Options, out *console) []nats.Option {
	options := []nats.Option{
		nats.Name(clientName + o.Name),
		nats.Timeout(30 * time.Second), // a machine whose cores are all busy is slow to complete the handshake
		nats.PingInterval(pingInterval),
		nats.FlusherTimeout(writeTimeout),
		nats.ReconnectOnFlusherError(),
		nats.MaxReconnects(-1),
		nats.ReconnectWait(250 * time.Millisecond),
		nats.ErrorHandler(func(_ *nats.Conn, _ *nats.Subscription, err error) { out.warnNATS(err) }),
	}
	if o.Creds != "" {
		options = append(options, nats.UserCredentials(o.Creds))
	}
	if o.CA != "" {
		options = append(options, nats.RootCAs(o.CA))
	}
	if o.Cert != "" {
		options = append(options, nats.ClientCert(o.Cert, o.Key))
	}
	return options
}

// connect connects to the servers at o.URL.
func connect(o campaignflags.Options, out *console) (*store, error) {
	conn, err := nats.Connect(o.URL, clientOptions(o, out)...)
	if errors.As(err, new(*url.Error)) { // it quotes the URL, which may contain a password
		return nil, badInput("-url is malformed; give URLs such as nats://host:4222")
	}
	if err != nil {
		return nil, badInput("connect to NATS: %w; check -url, -creds and the -tls options", err)
	}
	js, err := jetstream.New(conn, jetstream.WithDefaultTimeout(requestTimeout),
		jetstream.WithPublishAsyncTimeout(requestTimeout))
	if err != nil {
		conn.Close()
		return nil, err
	}
	return &store{conn: conn, js: js, name: o.Name}, nil
}

// address returns the URL of the connected server without credentials.
func (s *store) address() string {
	u, err := url.Parse(s.conn.ConnectedUrl())
	if err != nil {
		return ""
	}
	u.User = nil
	return u.String()
}

// close sends pending acknowledgements, if NATS is available, and disconnects.
func (s *store) close() {
	if s.conn.IsConnected() {
		_ = s.conn.FlushTimeout(requestTimeout) // unacknowledged messages are redelivered
	}
	s.conn.Close()
}

// fatalError is an error that no retry can fix.
type fatalError struct{ error }

func (e fatalError) Unwrap() error { return e.error }

// retry calls op until it succeeds, fails permanently or has failed for maxOutage, or until ctx is done.
func retry(ctx context.Context, out *console, op func() error) error {
	var failingSince time.Time
	for {
		err := op()
		switch {
		case err == nil:
			return nil
		case ctx.Err() != nil:
			return ctx.Err()
		case permanent(err):
			return err
		case failingSince.IsZero():
			failingSince = time.Now()
		case time.Since(failingSince) > maxOutage:
			return fmt.Errorf("NATS has been failing for %v: %w", maxOutage, err)
		}
		out.warnNATS(err)
		if err := sleep(ctx, 500*time.Millisecond); err != nil {
			return err
		}
	}
}

// permanent reports whether no retry can fix err. Most errors of a NATS cluster are transient: they end
// with its next leader election.
func permanent(err error) bool {
	const replicasNotSupported = 10074 // JetStream's error code when a single server is asked for replicas
	var apiErr *jetstream.APIError
	if errors.As(err, &apiErr) {
		return slices.Contains([]jetstream.ErrorCode{jetstream.JSErrCodeJetStreamNotEnabled,
			jetstream.JSErrCodeJetStreamNotEnabledForAccount, replicasNotSupported}, apiErr.ErrorCode)
	}
	return errors.As(err, new(inputError)) || errors.As(err, new(fatalError)) ||
		errors.Is(err, nats.ErrConnectionClosed) || errors.Is(err, nats.ErrMaxPayload)
}

func sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
