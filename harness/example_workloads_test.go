package harness_test

import (
	"context"
	"log"
	"net"
	"net/rpc"
	"time"

	"tribune/harness"
	"tribune/sim"
)

// These examples adapt a service that speaks net/rpc. The directory examples/found has adapters for etcd and NATS,
// and examples/tribune for Consul's client.

// dialRPC connects to the node that the harness has chosen.
func dialRPC(ctx context.Context, c *harness.Client) (*rpc.Client, error) {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", c.At+":7000")
	if err != nil {
		return nil, err
	}
	return rpc.NewClient(conn), nil
}

// callRPC calls a method, and returns when ctx ends at the latest.
func callRPC[Reply any](ctx context.Context, c *rpc.Client, method string, args any) (reply Reply, err error) {
	select {
	case call := <-c.Go(method, args, new(Reply), nil).Done:
		return *call.Reply.(*Reply), call.Error
	case <-ctx.Done():
		return reply, ctx.Err()
	}
}

// surveyService runs 100 cases of three servers, and prints a table of the findings.
func surveyService(w harness.Workload) {
	systems := harness.Systems{"service": {
		Nodes: []string{"a", "b", "c"},
		Main: func(node string) sim.Main {
			return sim.Main{Package: "example.com/server", Args: []string{"-name", node}}
		},
		Workload: w,
	}}
	survey, err := systems.Survey(context.Background(), "service", harness.Search{})
	if err != nil {
		log.Fatal(err)
	}
	log.Print(survey)
}

// This store has reads, writes and watches. The harness generates no operations for the fields that are not set.
func ExampleStore() {
	type readReply struct {
		Entries  []harness.Entry
		Revision int64
	}
	surveyService(harness.Store[*rpc.Client]{
		Connect: dialRPC,
		Close:   (*rpc.Client).Close,
		Get: func(ctx context.Context, c *rpc.Client, r harness.Read) ([]harness.Entry, int64, error) {
			reply, err := callRPC[readReply](ctx, c, "Store.Get", r.Key)
			return reply.Entries, reply.Revision, err
		},
		Put: func(ctx context.Context, c *rpc.Client, key, value string) (int64, error) {
			return callRPC[int64](ctx, c, "Store.Put", [2]string{key, value})
		},
		// The service answers Poll when it has events from the requested revision on.
		Watch: func(ctx context.Context, c *rpc.Client, w harness.Watch, deliver func(harness.WatchResponse)) error {
			for {
				events, err := callRPC[[]harness.Event](ctx, c, "Store.Poll", w)
				if err != nil {
					return err
				}
				deliver(harness.WatchResponse{Events: events})
				w.Revision = events[len(events)-1].Revision + 1
			}
		},
	})
}

// The service answers Read when the log has a message at the requested offset or after it.
func ExampleLog() {
	type position struct {
		Log    string
		Offset int64
	}
	surveyService(harness.Log[*rpc.Client]{
		Connect: dialRPC,
		Close:   (*rpc.Client).Close,
		Append: func(ctx context.Context, c *rpc.Client, log, value string) (int64, error) {
			return callRPC[int64](ctx, c, "Log.Append", [2]string{log, value})
		},
		Subscribe: func(ctx context.Context, c *rpc.Client, log string, from int64, deliver func(harness.Message)) error {
			for {
				m, err := callRPC[harness.Message](ctx, c, "Log.Read", position{log, from})
				if err != nil {
					return err
				}
				deliver(m)
				from = m.Offset + 1
			}
		},
		Retention: harness.Retention{Age: 24 * time.Hour, Messages: 100_000}, // whichever is reached first
	})
}

// This queue offers a message again until a consumer acknowledges it.
func ExampleQueue() {
	surveyService(harness.Queue[*rpc.Client]{
		Connect: dialRPC,
		Close:   (*rpc.Client).Close,
		Enqueue: func(ctx context.Context, c *rpc.Client, queue, value string) error {
			_, err := callRPC[bool](ctx, c, "Queue.Add", [2]string{queue, value})
			return err
		},
		Receive: func(ctx context.Context, c *rpc.Client, queue string) (string, func(context.Context) error, error) {
			value, err := callRPC[string](ctx, c, "Queue.Receive", queue)
			acknowledge := func(ctx context.Context) error {
				_, err := callRPC[bool](ctx, c, "Queue.Acknowledge", value)
				return err
			}
			return value, acknowledge, err
		},
		Visibility: 30 * time.Second,
		Duplicates: true,
	})
}

// The service grants a lease for 3 s, with a fencing token. The token 0 means that the lease is taken.
func ExampleLock() {
	surveyService(harness.Lock[*rpc.Client]{
		Connect: dialRPC,
		Close:   (*rpc.Client).Close,
		Acquire: func(ctx context.Context, c *rpc.Client, lock string) (harness.Grant, error) {
			token, err := callRPC[int64](ctx, c, "Lease.Acquire", lock)
			if err == nil && token == 0 {
				err = harness.ErrLocked
			}
			return harness.Grant{
				Token: token,
				Renew: func(ctx context.Context) (bool, error) { return callRPC[bool](ctx, c, "Lease.Renew", token) },
				Release: func(ctx context.Context) error {
					_, err := callRPC[bool](ctx, c, "Lease.Release", token)
					return err
				},
			}, err
		},
		Lease:  2 * time.Second, // leaves a margin for clocks that drift
		Fenced: true,
	})
}
