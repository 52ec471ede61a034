// Package logins is the workload that tests logins with JWTs.
//
//   - logins.go: its clients; methods.go creates and deletes their auth methods, and requests.go logs in and out.
//   - issuer.go: a client's key server, and its JWTs.
//   - check.go: checks the responses against package loginmodel.
package logins

import (
	"context"
	"log/slog"
	"net/http"
	"sync"
	"time"

	"tribune/impl/host"
	"tribune/scenarios/spec"
	"tribune/scenarios/spec/invariant"
	"tribune/scenarios/verdict"
	"tribune/scenarios/workload/base"
	"tribune/sim"
)

// Group is the group of the clients.
var Group = base.Group{
	Key: spec.Logins, Nodes: "login", Most: 1,
	Does: "log in with valid and invalid JWTs, while their key servers rotate keys and fail; the agents then enforce ACLs",
}

const loginPause = 500 * time.Millisecond // mean pause between the logins through a short-lived method

type workload struct {
	*base.Env
	base.NoResults
	nodes []*sim.Node
	all   []*client
}

// A client owns the auth methods, roles, policies, keys and services that begin with its name. It writes only to the
// first datacenter, and is the key server of its methods.
type client struct {
	*base.Client
	methods    map[string]*method // by name
	waitingFor string             // why the client has not settled; empty once it has
}

// New returns the workload, with clients that do not run yet.
func New(s *base.Env) base.Workload { return &workload{Env: s, nodes: s.AddGroup(Group)} }

// Start implements base.Workload.
func (w *workload) Start() []*sim.Node {
	for _, n := range w.nodes {
		c := &client{methods: map[string]*method{}, waitingFor: "the end of its setup"}
		w.all = append(w.all, c)
		n.Start(func(ctx context.Context, h host.Host, _ *slog.Logger) (err error) {
			agents := w.Plan.Scenario.ExceptAgentWithoutACLs(w.Plan.MemberNames())
			if c.Client, err = w.NewClientOf(agents, 0, n.Name(), h.Network(), w.Cluster.Timeout()); err != nil {
				return err
			}
			l, err := h.Network().Listen(ctx, "tcp", ":80")
			if err != nil {
				return err
			}
			server := http.Server{Handler: http.HandlerFunc(c.serveKeys)}
			context.AfterFunc(ctx, func() { _ = server.Close() })
			var wg sync.WaitGroup
			wg.Go(func() { _ = server.Serve(l) }) // ends with the context
			c.run(ctx)
			wg.Wait()
			return nil
		})
	}
	return w.nodes
}

func (c *client) run(ctx context.Context) {
	if !retry(ctx, c.setUp) {
		return
	}
	c.waitingFor = "a login, and the deletion of its auth method"
	var wg sync.WaitGroup
	wg.Go(func() { c.useLastingMethod(ctx) })
	for recovered := false; !recovered && ctx.Err() == nil; {
		recovered = c.useShortLivedMethod(ctx)
	}
	wg.Wait()
	if ctx.Err() == nil {
		c.waitingFor = ""
	}
}

// useShortLivedMethod creates a method whose key server rotates keys and fails, logs in many times, and deletes it.
// It reports whether it has got a token after the end of the faults.
func (c *client) useShortLivedMethod(ctx context.Context) (recovered bool) {
	m := c.createMethod(ctx, pick(c, nil, nil, []string{edDSA}, []string{edDSA, es256}))
	if m == nil {
		return false
	}
	for n := 10 + c.Rand.IntN(15); n > 0 && !recovered && ctx.Err() == nil; n-- {
		c.changeIssuer(m)
		healed := c.Healed > 0
		if t := c.login(ctx, m, c.anyKey(m), c.randomJWT()); t != nil {
			recovered = healed
			c.useToken(ctx, t)
			if !healed {
				c.readOtherIndex(ctx, t)
			}
			if c.Rand.IntN(3) > 0 {
				c.logout(ctx, t)
			}
		}
		c.Pause(ctx, loginPause)
	}
	c.deleteMethod(ctx, m)
	return recovered
}

// useLastingMethod keeps a method until the faults end, and withdraws one of its two keys once all servers have it.
// Nothing else happens to its key server, so only the servers' periodic fetches can notice the withdrawal.
func (c *client) useLastingMethod(ctx context.Context) {
	const firstFetchBound = 7 * time.Second
	m := c.createMethod(ctx, nil)
	for ; m != nil && c.Healed == 0 && ctx.Err() == nil; c.Pause(ctx, 4*loginPause) {
		if c.World.Now() > m.created+firstFetchBound {
			c.withdraw(m, m.keys[0])
		}
		if t := c.login(ctx, m, pick(c, m.keys[0], m.keys[0], m.keys[1]), c.validJWT()); t != nil {
			c.logout(ctx, t)
		}
	}
	if m != nil {
		c.deleteMethod(ctx, m)
	}
}

// Settle implements base.Workload.
func (w *workload) Settle(*verdict.Recovered) {
	for i, c := range w.all {
		if w.AdminSecret == "" { // no tenant has bootstrapped the ACLs
			return
		}
		settled := func() (bool, string) { return c.waitingFor == "", c.waitingFor }
		if r := w.Cluster.Until(w.Remaining(w.Plan.Scenario.Recovery.Services.Duration), settled); !r.OK {
			invariant.ValidLoginWorks.Violate(w.World, "after the faults, %s%d still waits for %s", Group.Nodes, i+1, r.Text)
		}
	}
}

// retry repeats a step until it succeeds, and reports whether it did before ctx ended.
func retry(ctx context.Context, step func(context.Context) error) bool {
	for ; ctx.Err() == nil; base.Sleep(ctx, base.RetryDelay) {
		if step(ctx) == nil {
			return true
		}
	}
	return false
}

func pick[T any](c *client, values ...T) T { return values[c.Rand.IntN(len(values))] }
