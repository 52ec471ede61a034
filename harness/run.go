package harness

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"
	"unicode/utf8"

	"tribune/impl/host"
	"tribune/linearizability"
	"tribune/sim"
	"tribune/sim/nemesis"
	"tribune/sim/runs"
	"tribune/sim/trace"
)

// run is a run of a case, in its own process. It is a system for package runs.
type run struct {
	system   System
	c        Case
	world    *sim.World
	nemesis  *nemesis.Nemesis
	clients  []*sim.Node
	down     map[string]int // by node: the number of faults that keep it down
	draining bool           // clients do their last operations
	roles    roles
	stop     chan struct{} // closed when the clients are done
	answer   childResult
}

var (
	_ nemesis.Cluster = (*run)(nil)
	_ runs.System     = (*run)(nil)
)

// restartDelay is the time until a supervisor restarts a process that has ended.
const restartDelay = time.Second

// lastOperations is the number of operations of each client after the end of all faults.
const lastOperations = 5

// newRun adds the nodes to the world, and arms the faults.
func newRun(w *sim.World, s System, c Case, injections []nemesis.Strike) *run {
	r := &run{system: s, c: c, world: w, down: map[string]int{}, stop: make(chan struct{})}
	r.roles = roles{world: w, system: s, reports: map[string]*report{}}
	r.nemesis = nemesis.New(w, s.topology(), r)
	r.nemesis.Aim(injections)
	for i, name := range s.Nodes {
		w.AddNode(sim.NodeConfig{Name: name, Addrs: s.addresses(0, i+1), Disk: s.Disk, Clock: c.clock(name)})
	}
	return r
}

// Nemesis implements runs.System.
func (r *run) Nemesis() *nemesis.Nemesis { return r.nemesis }

// Start implements runs.System.
func (r *run) Start() {
	for _, name := range r.system.Nodes {
		r.start(name)
	}
	for i := range r.c.Clients {
		r.startClient(i+1, r.runClient)
	}
	if r.system.Look != nil || r.system.State != nil || len(r.system.Roles) > 0 {
		go r.poll()
	}
}

// Calm implements runs.System.
func (r *run) Calm() {}

// Recover implements runs.System.
func (r *run) Recover(time.Duration) {
	time.Sleep(r.system.Settle)
	r.draining = true
	r.await(r.attempts())
	r.answer.Loopback = r.loopback()
	r.agree()
	r.shutDown()
	close(r.stop)
}

// Result implements runs.System.
func (r *run) Result() any {
	r.answer.Roles = r.roles.end()
	return r.answer
}

// shutDown stops the processes that handle SIGTERM, all at once, so that each run tries
// their shutdown code. All other processes are killed when the world ends.
func (r *run) shutDown() {
	const grace = 10 * time.Second
	var wait sync.WaitGroup
	for _, name := range r.system.Nodes {
		node := r.world.Node(name)
		if !node.HandlesStop() {
			continue
		}
		r.down[name]++ // it is not started again
		wait.Go(func() {
			_ = node.Stop(grace)         // a panic is noted in r.answer.Ends
			time.Sleep(time.Millisecond) // which happens now
		})
	}
	wait.Wait()
}

// attempts is the longest time that a client needs for its last operations, which is also that for
// all attempts of one operation.
func (r *run) attempts() time.Duration {
	return lastOperations * (2*r.system.Every + r.system.Patience)
}

// await waits for the end of all clients. Without their last operations a run cannot show a problem,
// so a client that panics or hangs is an error.
func (r *run) await(limit time.Duration) {
	const grace = 10 * time.Second
	late := time.After(limit + grace)
	for _, n := range r.clients {
		done := make(chan struct{})
		go func() {
			n.Wait()
			close(done)
		}()
		select {
		case <-done:
			if err := n.Err(); err != nil {
				r.answer.Broken = fmt.Sprintf("%s ends in Draw or Do, and must not: %v", n.Name(), err)
				return
			}
		case <-late:
			r.answer.Broken = n.Name() + " does not return from Do: it must return when its context ends"
			return
		}
	}
}

// loopback describes a node that other machines cannot reach, since it listens on loopback addresses
// only. It returns "" if there is none.
func (r *run) loopback() string {
	for _, name := range r.system.Nodes {
		own, others := "", false
		for _, s := range r.world.Node(name).Stack().Sockets() {
			if s.State != "listen" {
				continue
			}
			if a, err := netip.ParseAddrPort(s.Local); err == nil && a.Addr().IsLoopback() {
				own = s.Local
			} else {
				others = true
			}
		}
		if own != "" && !others {
			return fmt.Sprintf("%s listens on %s only, which other machines cannot reach", name, own)
		}
	}
	return ""
}

// pollInterval is the interval at which Roles, State and Look are called.
const pollInterval = 50 * time.Millisecond

func (r *run) poll() {
	for t := time.Tick(pollInterval); ; {
		select {
		case <-r.stop:
			return
		case <-t:
			r.roles.poll()
			if r.system.Look != nil {
				r.system.Look(r.world)
			}
		}
	}
}

func clientName(number int) string { return fmt.Sprintf("client%d", number) }

// addresses returns those of a machine: 10.0.0.1 and fd00::1 for the first node, 10.0.1.1 and fd00::1:1 for
// the first client.
func (s System) addresses(net, n int) []netip.Addr {
	all := []netip.Addr{netip.AddrFrom4([4]byte{10, 0, byte(net), byte(n)})}
	if s.IPv6 {
		all = append(all, netip.AddrFrom16([16]byte{0: 0xfd, 13: byte(net), 15: byte(n)}))
	}
	return all
}

// customTriggers lists the program's own triggers.
func (s System) customTriggers() []nemesis.Point {
	builtin := nemesis.Points()
	return slices.DeleteFunc(slices.Clone(s.Faults.Points), func(p nemesis.Point) bool {
		known := slices.ContainsFunc(builtin, func(of nemesis.Point) bool { return of.Name == p.Name })
		return known || p.Event.Kind == trace.KindNone && p.Disk.Op == ""
	})
}

// topology lists the possible targets of faults.
func (s System) topology() nemesis.Cast {
	c := nemesis.Cast{Servers: s.Nodes, Points: s.customTriggers()}
	for _, name := range slices.Sorted(maps.Keys(s.Roles)) {
		c.Roles = append(c.Roles, nemesis.Role{Name: name, Words: "the " + name + " of that time"})
	}
	return c
}

// start starts a node's process and, like a supervisor, restarts it when it ends, unless a
// fault keeps it down.
func (r *run) start(name string) {
	node := r.world.Node(name)
	if r.down[name] > 0 || node.Running() {
		return
	}
	if r.system.Main != nil {
		node.Exec(r.system.Main(name))
	} else {
		node.Start(r.system.Program(name))
	}
	incarnation := node.Starts()
	go func() {
		node.Wait()
		if err := node.Err(); err != nil {
			r.answer.Ends = append(r.answer.Ends, End{r.world.Now(), name, err.Error()})
		}
		time.Sleep(restartDelay)
		if node.Starts() == incarnation {
			r.start(name)
		}
	}()
}

// Who implements nemesis.Cluster.
func (r *run) Who(role string) string { return r.roles.holder(role) }

// Down implements nemesis.Cluster.
func (r *run) Down(node string, end func()) {
	r.down[node]++
	end()
}

// Up implements nemesis.Cluster.
func (r *run) Up(node string) {
	if r.down[node]--; r.down[node] == 0 {
		r.start(node)
	}
}

// Repair implements nemesis.Cluster: a broken disk is not replaced.
func (r *run) Repair(*sim.Node) {}

// Begin implements nemesis.Cluster: the harness adds no kinds of faults.
func (r *run) Begin(nemesis.Strike, []string) (end func()) { return func() {} }

// record records an operation in the trace, without the empty words.
func (r *run) record(client, node string, words ...string) {
	output := slices.DeleteFunc(words, func(w string) bool { return w == "" })
	r.world.Recordf(trace.Op, client, node, "%s", strings.Join(output, " "))
}

// found describes the response of an operation.
func found(o linearizability.Op) string {
	if o.Outcome == linearizability.OK && o.Kind == linearizability.Get && !o.Found {
		return "nothing"
	}
	return o.Seen
}

// startClient adds a client that does some work. Where nodes have their own package-level variables,
// clients have them too, such as http.DefaultClient.
func (r *run) startClient(number int, work func(context.Context, *Client)) {
	name := clientName(number)
	n := r.world.AddNode(sim.NodeConfig{Name: name, Addrs: r.system.addresses(1, number)})
	r.clients = append(r.clients, n)
	begin := func(ctx context.Context, h host.Host) {
		c := &Client{Number: number, Name: name, Host: h, Nodes: r.system.Nodes, Draws: r.world.Stream("client " + name)}
		c.At = c.Nodes[c.Draws.IntN(len(c.Nodes))]
		work(ctx, c)
	}
	if r.system.Main != nil {
		n.Exec(sim.Main{Name: name, Func: func() { begin(context.Background(), n.Host()) }})
		return
	}
	n.Start(func(ctx context.Context, h host.Host, _ *slog.Logger) error {
		begin(ctx, h)
		return nil
	})
}

// runClient executes a client's operations, one after the other.
func (r *run) runClient(ctx context.Context, c *Client) {
	for last := 0; last < lastOperations; {
		// An even spread around the mean: clients do not move in step.
		time.Sleep(time.Duration((0.5 + c.Draws.Float64()) * float64(r.system.Every)))
		if r.draining {
			last++
		}
		c.Operations++
		r.operate(ctx, c, r.system.Draw(c))
	}
}

// operate does an operation, adds it to the history, and reports whether it succeeded.
func (r *run) operate(ctx context.Context, c *Client, o linearizability.Op) bool {
	if !utf8.ValidString(o.Key) || !utf8.ValidString(o.Value) { // JSON would make different values equal
		r.answer.Broken = fmt.Sprintf("Draw gives %s an operation on %q with value %q: both must be UTF-8; give "+
			"others in hexadecimal", c.Name, o.Key, o.Value)
	}
	o.Client, o.ServedBy, o.Call = c.Number, c.At, r.world.Now()
	r.record(c.Name, c.At, string(o.Kind), o.Key, o.Value)
	ctx, cancel := context.WithTimeout(ctx, r.system.Patience)
	err := r.system.Do(ctx, c, &o)
	cancel()
	o.Return, o.Outcome = r.world.Now(), linearizability.OK
	if err != nil {
		o.Error, o.Outcome = err.Error(), linearizability.Unknown
		if errors.Is(err, ErrUntouched) {
			o.Outcome = linearizability.Failed
		}
		c.At = c.Nodes[c.Draws.IntN(len(c.Nodes))]
	}
	r.record(c.Name, o.ServedBy, string(o.Kind), o.Key, "returns", string(o.Outcome), found(o), o.Error)
	o.ID = len(r.answer.History)
	r.answer.History = append(r.answer.History, o)
	return err == nil
}
