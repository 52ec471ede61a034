// Package neighbors lets what surrounds a client agent misbehave: the handlers of its watches, the targets of its checks, and
// the tokens of single services. Each is slow, fails or refuses for a while, independently of the others and of the faults,
// which may restart the agent meanwhile. The agent must serve the others as promptly as ever, and catch up afterwards.
//
//   - neighbors.go: an agent's neighbors, their behaviours, and when the agent must be prompt.
//   - handlers.go, targets.go, tokens.go: the three kinds, with what is required of each.
package neighbors

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"tribune/impl/api"
	"tribune/impl/config"
	"tribune/impl/host"
	"tribune/impl/server"
	"tribune/scenarios/cluster"
	"tribune/scenarios/spec"
	"tribune/scenarios/workload/base"
	"tribune/sim"
	"tribune/sim/nemesis"
	"tribune/sim/trace"
)

// A Party is the neighbors of one kind at one agent.
type Party interface {
	// Step changes what is due, and returns an error if the agent has not followed a change in time.
	Step() error
	// Finish is a step that ends all misbehaviour. It returns what it still waits for, or "".
	Finish() string
}

// Neighbors are those of one client agent.
type Neighbors struct {
	*base.Env
	Agent   string
	Parties []Party

	node     *sim.Node // the machine of the HTTP handlers and of the targets; its name is also that of a key and a service
	rng      *rand.Rand
	handlers *handlers
	targets  *targets
	config   *config.Config // of the agent's latest process
	removed  bool           // the agent's configuration no longer has the handlers and the targets
}

// New adds neighbors to a client agent that has not started yet. They run on a node of their own.
func New(env *base.Env, agent string, node *sim.Node) *Neighbors {
	n := &Neighbors{Env: env, Agent: agent, node: node, rng: env.World.Stream("neighbors of " + agent)}
	n.handlers = newHandlers(n)
	n.targets = newTargets(n)
	n.Parties = []Party{n.handlers, n.targets}
	if env.Cluster.ManagementSecret() != "" { // otherwise the servers refuse no registration
		n.Parties = append(n.Parties, newTokens(n))
	}

	m := env.Machines.ByAgent[agent]
	m.Commands = map[string]func(context.Context, host.Command) (int, error){
		handlerCommand: n.handlers.runScript,
		targetCommand:  n.targets.runScript,
	}
	others := m.Configure
	m.Configure = func(c *config.Config) {
		if others != nil {
			others(c)
		}
		n.configure(c)
	}
	node.Boot()
	n.handlers.listen()
	n.targets.listen()
	return n
}

func (n *Neighbors) configure(c *config.Config) {
	n.config = c
	if !n.removed {
		c.Watches = append(c.Watches, n.handlers.watches()...)
		c.Services = append(c.Services, n.targets.service())
	}
}

// Remove removes the watches and the checks from the agent, by a reload. The watches would otherwise look like leaks.
func (n *Neighbors) Remove() (ok bool, reason string) {
	n.removed = true
	if n.Cluster.Agent(n.Agent) == nil {
		return false, "the agent is not running"
	}
	name := n.node.Name()
	c := n.config
	c.Watches = slices.DeleteFunc(slices.Clone(c.Watches), func(w map[string]any) bool { return w["key"] == name })
	c.Services = slices.DeleteFunc(slices.Clone(c.Services), func(s api.ServiceDefinition) bool { return s.Name == name })
	status, text := n.Cluster.Request(n.Agent, http.MethodPut, "/v1/agent/reload", "")
	return status == http.StatusOK, text
}

// Outdated reports whether a fault has given the agent another disk, name, address or role. Then only Finish may be called.
func (n *Neighbors) Outdated() bool { return n.Cluster.Affected(nemesis.ChangesMachine, 0, n.Agent) }

// calmSince reports whether the agent has had to work without delay since t. Encryption reloads and restarts agents without
// a fault. And if the agent's node may have been removed from the catalog, only a full sync brings it back.
func (n *Neighbors) calmSince(t time.Duration) bool {
	s := &n.Plan.Scenario
	mayLoseNode := s.Workload.Groups[spec.Renamers] > 0 || n.Cluster.Affected(nemesis.EndsMembership, 0, n.Agent)
	return s.Agent.Encryption == "" && !mayLoseNode && n.FaultLog().DatacenterHealthy(0, t)
}

// promptLimit is the time in which a calm cluster passes on a change, from an agent to the catalog or from a key to a watch.
const promptLimit = 1500 * time.Millisecond

// checkInCatalog returns a check of the agent as the leader has it. The check has no status if the catalog lacks it.
func (n *Neighbors) checkInCatalog(id string) (api.HealthCheck, error) {
	r := api.CatalogRequest{Node: n.Cluster.NodeName(n.Agent), QueryOptions: api.QueryOptions{AllowStale: true}}
	checks, err := cluster.Query(n.Cluster, (*server.Server).NodeChecks, r)
	return findCheck(checks.Items, id), err
}

func findCheck(checks []api.HealthCheck, id string) api.HealthCheck {
	if i := slices.IndexFunc(checks, func(c api.HealthCheck) bool { return c.CheckID == id }); i >= 0 {
		return checks[i]
	}
	return api.HealthCheck{}
}

// requestAtLeader is like cluster.Cluster.Request, at the current leader.
func (n *Neighbors) requestAtLeader(method, path, body string) (status int, text string) {
	leader := n.Cluster.Leader()
	if leader == "" {
		return 0, "no server leads"
	}
	return n.Cluster.Request(leader, method, path, body)
}

func (n *Neighbors) address(port int) string {
	return net.JoinHostPort(n.node.Addrs()[0].String(), strconv.Itoa(port))
}

// serve serves HTTP at a port of the neighbors' machine until stop is called.
func (n *Neighbors) serve(port int, handler http.HandlerFunc) (stop func()) {
	s := &http.Server{Handler: handler}
	n.node.Do(func() {
		l, err := net.Listen("tcp", n.address(port))
		if err != nil {
			panic(err) // no fault hits this machine
		}
		go s.Serve(l) // until it is closed
	})
	return func() { n.node.Do(func() { _ = s.Close() }) }
}

// A behaviour is how a neighbor treats the agent.
type behaviour string

const (
	fine     behaviour = "fine"
	slow     behaviour = "slow"     // it succeeds after slowTime
	failing  behaviour = "failing"  // it responds with an error
	hanging  behaviour = "hanging"  // it does not respond
	refusing behaviour = "refusing" // its port is closed, or the servers do not know the token
)

// slowTime is longer than the interval of the checks, and shorter than any timeout.
const slowTime = 3 * time.Second

// A neighbor is a handler, a target or a token.
type neighbor struct {
	name          string
	misbehaviours []behaviour // those that it can show

	behaviour behaviour
	since     time.Duration // when that began
	until     time.Duration // the earliest time of the next one
}

// Each behaviour lasts for a random time in this range. The shortest outlasts a call that began before it.
const (
	minBehaviour = 8 * time.Second
	maxBehaviour = 30 * time.Second
)

func (n *Neighbors) newNeighbor(name string, misbehaviours ...behaviour) neighbor {
	return neighbor{name: name, misbehaviours: misbehaviours, behaviour: fine, until: n.between(minBehaviour, maxBehaviour)}
}

func (n *Neighbors) between(low, high time.Duration) time.Duration {
	return low + time.Duration(n.rng.Int64N(int64(high-low)))
}

// nextBehaviour returns what follows the current behaviour. A misbehaviour mostly ends, so that the agent must catch up.
func (n *Neighbors) nextBehaviour(b *neighbor) behaviour {
	if b.behaviour != fine && n.rng.IntN(4) > 0 {
		return fine
	}
	return b.misbehaviours[n.rng.IntN(len(b.misbehaviours))]
}

func (n *Neighbors) begin(b *neighbor, next behaviour) {
	b.behaviour = next
	b.since = n.World.Now()
	b.until = b.since + n.between(minBehaviour, maxBehaviour)
	n.World.Recordf(trace.Op, n.node.Name(), n.Agent, "%s is %s", b.name, next)
}

// respond waits for as long as a call takes, and reports whether it succeeds. A call that hangs goes on with the next behaviour.
func (b *neighbor) respond(ctx context.Context) bool {
	for b.behaviour == hanging && ctx.Err() == nil {
		base.Sleep(ctx, 250*time.Millisecond)
	}
	current := b.behaviour
	if current == slow {
		base.Sleep(ctx, slowTime)
	}
	return (current == fine || current == slow) && ctx.Err() == nil
}

// exitStatus returns the result of a script. Its status 2 is critical for a check, and a failure for a handler.
func exitStatus(ctx context.Context, succeeded bool) (int, error) {
	if succeeded {
		return 0, nil
	}
	return 2, ctx.Err()
}

// describe lists the behaviours of neighbors, since one of them may have held up another.
func describe(all []*neighbor) string {
	var texts []string
	for _, b := range all {
		texts = append(texts, fmt.Sprintf("%s is %s since %v", b.name, b.behaviour, b.since.Round(time.Millisecond)))
	}
	return strings.Join(texts, ", ")
}
