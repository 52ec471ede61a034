package gossip_test

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"go.uber.org/goleak"

	"tribune/harness/lab"
	"tribune/impl/api"
	"tribune/impl/gossip"
	"tribune/internal/testenv"
)

func TestMain(m *testing.M) {
	lab.Prepare(m)
	goleak.VerifyTestMain(m)
}

// world is a set of gossip agents, each on its own simulated machine.
type world struct {
	*testing.T
	lab      *lab.Lab
	machines map[int]*lab.Machine
	pools    map[int]*gossip.Pool
	admit    func(api.Member) error
	tags     map[string]string // tags of the agents started next; if nil, a datacenter and an ID

	events chan<- api.RawEvent
}

// inWorld runs a test in a simulated world and closes the remaining pools.
func inWorld(t *testing.T, f func(w *world)) {
	lab.Test(t, func(t *testing.T, l *lab.Lab) {
		w := &world{T: t, lab: l, machines: map[int]*lab.Machine{}, pools: map[int]*gossip.Pool{}}
		f(w)
		for i := range 256 {
			if w.pools[i] != nil {
				w.close(i)
			}
		}
		// memberlist does not wait for pending probes.
		time.Sleep(time.Minute)
	})
}

func addr(i int) netip.Addr { return netip.AddrFrom4([4]byte{10, 0, 0, byte(i)}) }

func name(i int) string { return fmt.Sprintf("node%02d", i) }

func (w *world) machine(i int) *lab.Machine {
	if w.machines[i] == nil {
		w.machines[i] = w.lab.Machine(name(i), addr(i).String())
	}
	return w.machines[i]
}

// pool returns the pool of a running agent. The test continues on that agent's machine.
func (w *world) pool(i int) *gossip.Pool {
	w.machine(i).Enter()
	return w.pools[i]
}

func (w *world) start(i int) *gossip.Pool {
	w.Helper()
	return w.startWith(i, gossip.Settings{})
}

func (w *world) startWith(i int, s gossip.Settings) *gossip.Pool {
	w.Helper()
	addrPort := netip.AddrPortFrom(addr(i), 8301)
	w.machine(i).Enter()
	tags := w.tags
	if tags == nil {
		tags = map[string]string{"dc": "dc1", "id": fmt.Sprint(i)}
	}
	p, err := gossip.Start(w.Context(), gossip.Config{
		Name: name(i), Bind: addrPort.String(), Advertise: addrPort, Tags: tags,
		PeersFile: peersFile, Logger: slog.New(slog.DiscardHandler),
		Admit: w.admit, Events: w.events, Settings: s,
	})
	if err != nil {
		w.Fatal(err)
	}
	w.pools[i] = p
	return p
}

const peersFile = "/peers.json" // on each machine's disk

func (w *world) close(i int) {
	w.Helper()
	if err := w.pool(i).Close(); err != nil {
		w.Error(err)
	}
	delete(w.pools, i)
}

func (w *world) join(i, to int) {
	w.Helper()
	if n, err := w.pool(i).Join(w.Context(), []string{addr(to).String()}); n != 1 || err != nil {
		w.Fatalf("%s: Join() = %d, %v; want 1", name(i), n, err)
	}
}

// startJoined starts n agents, which all join the first one.
func (w *world) startJoined(n int) {
	w.Helper()
	for i := 1; i <= n; i++ {
		w.start(i)
	}
	for i := 2; i <= n; i++ {
		w.join(i, 1)
	}
}

// view returns an agent's view of the pool: "node01:alive node02:failed".
func (w *world) view(i int) string {
	states := map[int]string{1: "alive", 2: "leaving", 3: "left", 4: "failed"}
	var seen []string
	for _, m := range w.pool(i).Members() {
		seen = append(seen, m.Name+":"+states[m.Status])
	}
	return strings.Join(seen, " ")
}

func (w *world) wantView(i int, want string) {
	w.Helper()
	if got := w.view(i); got != want {
		w.Errorf("%s: Members() = %q, want %q", name(i), got, want)
	}
}

func alive(nodes ...int) string {
	var s []string
	for _, i := range nodes {
		s = append(s, name(i)+":alive")
	}
	return strings.Join(s, " ")
}

func TestJoin(t *testing.T) {
	inWorld(t, func(w *world) {
		for i := 1; i <= 3; i++ {
			w.start(i)
		}
		w.join(2, 1)
		w.join(3, 2)
		time.Sleep(5 * time.Second)
		for i := 1; i <= 3; i++ {
			w.wantView(i, alive(1, 2, 3))
		}
		m := w.pool(1).Members()[2]
		if m.Addr != "10.0.0.3" || m.Port != 8301 || m.Tags["id"] != "3" || m.Tags["dc"] != "dc1" {
			w.Errorf("Members()[2] = %+v, want node03 with its address and tags", m)
		}
		select {
		case <-w.pool(1).Changed():
		default:
			w.Error("Changed() is not ready after the joins, want a notification")
		}
	})
}

// TestJoinOfLargePoolContactsOneMember joins a pool through two members, the second of which cannot respond.
// Join fails to reach that member in a small pool; in a large pool it counts it as joined without contacting it.
func TestJoinOfLargePoolContactsOneMember(t *testing.T) {
	for members, joined := range map[int]int{5: 1, 40: 2} {
		inWorld(t, func(w *world) {
			w.startJoined(members)
			time.Sleep(10 * time.Second)
			w.start(members + 1)
			w.machine(2).Cut()
			n, err := w.pool(members+1).Join(w.Context(), []string{addr(1).String(), addr(2).String()})
			if n != joined || err != nil {
				w.Errorf("Join() of a pool of %d agents = %d, %v; want %d", members, n, err, joined)
			}
		})
	}
}

func TestJoinWithNodeName(t *testing.T) {
	inWorld(t, func(w *world) {
		w.start(1)
		w.start(2)
		if n, err := w.pool(1).Join(w.Context(), []string{"node02/10.0.0.2", "node02.dc1/10.0.0.2:8301"}); n != 2 || err != nil {
			w.Errorf("Join() = %d, %v; want 2", n, err)
		}
	})
}

func TestErrorOfManyFailedJoinsIsShort(t *testing.T) {
	inWorld(t, func(w *world) {
		w.start(1)
		_, err := w.pool(1).Join(w.Context(), slices.Repeat([]string{"10.0.0.1:1"}, 300))
		if got := fmt.Sprint(err); len(got) > 2000 || !strings.HasSuffix(got, "; and 290 more") {
			w.Errorf("Join() of 300 closed ports = %.3000s, want 10 failures and the number of the others", got)
		}
	})
}

func TestFailedJoin(t *testing.T) {
	inWorld(t, func(w *world) {
		w.start(1)
		for _, addresses := range [][]string{{"10.0.0.9"}, {"no-such-host"}, {"10.0.0.9:1", "[fd00::1]:2"}} {
			n, err := w.pool(1).Join(w.Context(), addresses)
			if n != 0 || err == nil || !strings.Contains(err.Error(), addresses[0]) || strings.Contains(err.Error(), "\n") {
				w.Errorf("Join(%q) = %d, %v; want 0 and an error of one line with the address", addresses, n, err)
			}
		}
		if n, err := w.pool(1).Join(w.Context(), nil); n != 0 || err != nil {
			w.Errorf("Join(nil) = %d, %v; want 0 and no error", n, err)
		}
		w.start(2)
		if n, err := w.pool(1).Join(w.Context(), []string{"10.0.0.9", "10.0.0.2:8301"}); n != 1 || err != nil {
			w.Errorf("Join() with one of two addresses reachable = %d, %v; want 1", n, err)
		}
		w.wantView(1, alive(1, 2))
	})
}

func TestPartitionedAgentFailsAndRejoins(t *testing.T) {
	inWorld(t, func(w *world) {
		w.startJoined(3)
		time.Sleep(5 * time.Second)
		w.machine(3).Cut()
		time.Sleep(30 * time.Second)
		w.wantView(1, alive(1, 2)+" node03:failed")
		w.wantView(3, "node01:failed node02:failed node03:alive")
		w.machine(3).Heal()
		time.Sleep(2 * time.Minute)
		for i := 1; i <= 3; i++ {
			w.wantView(i, alive(1, 2, 3))
		}
	})
}

func TestLeave(t *testing.T) {
	inWorld(t, func(w *world) {
		w.startJoined(3)
		time.Sleep(5 * time.Second)
		if err := w.pool(3).Leave(); err != nil {
			w.Error(err)
		}
		w.close(3)
		w.wantView(1, alive(1, 2)+" node03:left")
		w.wantView(2, alive(1, 2)+" node03:left")
		w.start(3)
		time.Sleep(time.Minute)
		w.wantView(3, alive(3))
		// After another join it is alive, though all members have recorded its leave.
		w.join(3, 1)
		time.Sleep(10 * time.Second)
		for i := 1; i <= 3; i++ {
			w.wantView(i, alive(1, 2, 3))
		}
	})
}

func TestRejoinAfterLeave(t *testing.T) {
	inWorld(t, func(w *world) {
		w.start(1)
		w.start(2)
		w.join(2, 1)
		time.Sleep(5 * time.Second)
		if err := w.pool(2).Leave(); err != nil {
			w.Error(err)
		}
		w.close(2)
		w.startWith(2, gossip.Settings{Rejoin: true})
		time.Sleep(10 * time.Second)
		w.wantView(2, alive(1, 2))
		w.wantView(1, alive(1, 2))
	})
}

func TestLongReconnectTimeout(t *testing.T) {
	testenv.Long(t)
	for _, timeout := range []time.Duration{0, 8 * time.Hour} {
		inWorld(t, func(w *world) {
			w.startWith(1, gossip.Settings{Reconnect: timeout})
			w.start(2)
			w.join(2, 1)
			time.Sleep(5 * time.Second)
			w.close(2)
			want := cmp.Or(timeout, 72*time.Hour)
			time.Sleep(want - time.Minute)
			w.wantView(1, alive(1)+" node02:failed")
			time.Sleep(2 * time.Minute)
			w.wantView(1, alive(1))
		})
	}
}

func TestFailedAgentRejoinsWithNewAddress(t *testing.T) {
	inWorld(t, func(w *world) {
		w.start(1)
		w.start(2)
		w.join(1, 2)
		time.Sleep(5 * time.Second)
		w.close(2)
		time.Sleep(20 * time.Second)
		w.machine(7).Enter()
		addrPort := netip.AddrPortFrom(addr(7), 8301)
		p, err := gossip.Start(w.Context(), gossip.Config{
			Name: name(2), Bind: addrPort.String(), Advertise: addrPort, Tags: map[string]string{"dc": "dc1"},
			Logger: slog.New(slog.DiscardHandler),
		})
		if err != nil {
			w.Fatal(err)
		}
		w.pools[7] = p
		w.join(7, 1)
		time.Sleep(2 * time.Minute)
		w.wantView(1, alive(1, 2))
		if m := w.pool(1).Members()[1]; m.Addr != addr(7).String() {
			w.Errorf("the member's address = %s, want %s", m.Addr, addr(7))
		}
	})
}

func TestForceLeave(t *testing.T) {
	inWorld(t, func(w *world) {
		w.startJoined(5)
		time.Sleep(5 * time.Second)
		w.close(4)
		w.close(5)
		time.Sleep(time.Minute)
		for _, r := range []struct {
			name  string
			prune bool
		}{{name(4), false}, {name(5), true}, {name(2), false}, {name(3), true}} {
			if err := w.pool(1).Remove(r.name, r.prune); err != nil {
				w.Errorf("Remove(%s, %t) = %v, want nil", r.name, r.prune, err)
			}
		}
		time.Sleep(10 * time.Second)
		for i := 1; i <= 3; i++ {
			w.wantView(i, alive(1, 2, 3)+" node04:left") // node02 and node03 are alive
		}
	})
}

func TestForceLeaveOfUnknownMember(t *testing.T) {
	inWorld(t, func(w *world) {
		const want = "agent: No node found with name 'unknown'"
		if err := w.start(1).Remove("unknown", false); err == nil || err.Error() != want {
			w.Errorf("Remove(unknown) = %v, want %s", err, want)
		}
	})
}

func TestForceLeaveBeforeFailureIsDetected(t *testing.T) {
	for _, c := range []struct {
		name           string
		agents         int
		prune, returns bool
		want           string
	}{
		{"of three", 3, false, false, "node01:alive node02:left node03:alive"},
		{"of three, pruned", 3, true, false, alive(1, 3)},
		{"of two", 2, false, false, "node01:alive node02:left"},
		{"it restarts at once", 3, true, true, alive(1, 2, 3)},
	} {
		t.Run(c.name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				w.startJoined(c.agents)
				time.Sleep(5 * time.Second)
				w.close(2)
				if err := w.pool(1).Remove(name(2), c.prune); err != nil {
					w.Errorf("Remove(%s, %t) = %v, want nil", name(2), c.prune, err)
				}
				if c.returns {
					w.start(2)
				}
				time.Sleep(time.Minute)
				w.wantView(1, c.want)
				if c.agents > 2 {
					w.wantView(3, c.want)
				}
			})
		})
	}
}

func TestAdmit(t *testing.T) {
	inWorld(t, func(w *world) {
		w.admit = func(m api.Member) error {
			if m.Tags["id"] == "2" {
				return errors.New("node 2 is not allowed")
			}
			return nil
		}
		w.start(1)
		w.admit = nil
		w.start(2)
		w.start(3)
		w.join(3, 1)
		if _, err := w.pool(1).Join(w.Context(), []string{addr(2).String()}); err == nil ||
			!strings.Contains(err.Error(), "node 2 is not allowed") {
			w.Errorf("Join() = %v, want the error of Admit", err)
		}
		w.join(3, 2) // node 1 must also refuse node 2 when it learns of it from node 3
		time.Sleep(10 * time.Second)
		w.wantView(1, alive(1, 3))
	})
}

func TestRestartOfManyAgents(t *testing.T) {
	inWorld(t, func(w *world) {
		const n = 12
		for i := range n {
			w.start(i)
		}
		for round := range 3 {
			for i := 1; i < n; i++ {
				w.join(i, 0)
			}
			time.Sleep(20 * time.Second)
			var all []int
			for i := range n {
				all = append(all, i)
			}
			w.wantView(0, alive(all...))
			if round == 2 {
				break
			}
			for i := 1; i < n; i++ {
				w.close(i)
			}
			time.Sleep(2 * time.Minute)
			for i := 1; i < n; i++ {
				w.start(i)
			}
		}
	})
}

// A recorded leave must not apply to an agent that has rejoined (serf #662), in a small and in a large pool.
func TestLongManyAgentsLeaveAndRejoin(t *testing.T) {
	testenv.Long(t)
	for _, c := range []struct {
		n           int
		noPeersFile bool // the agents restart without their peers file
	}{{20, false}, {40, false}, {40, true}} {
		n := c.n
		inWorld(t, func(w *world) {
			var all []int
			for i := range n {
				w.start(i)
				all = append(all, i)
			}
			for i := 1; i < n; i++ {
				w.join(i, 0)
			}
			time.Sleep(10 * time.Second)
			var leaving sync.WaitGroup
			for i := 1; i < n; i++ {
				leaving.Go(func() {
					if err := w.pool(i).Leave(); err != nil {
						w.Error(err)
					}
				})
			}
			leaving.Wait()
			for i := 1; i < n; i++ {
				w.close(i)
			}
			for i := 1; i < n; i++ {
				if c.noPeersFile {
					if err := w.machine(i).Disk().RemoveAll(peersFile); err != nil {
						w.Fatal(err)
					}
				}
				w.start(i)
				w.join(i, 0)
			}
			time.Sleep(time.Minute)
			for i := range n {
				w.wantView(i, alive(all...))
			}
		})
	}
}

func TestPortInUse(t *testing.T) {
	inWorld(t, func(w *world) {
		w.start(1)
		addrPort := netip.AddrPortFrom(addr(1), 8301)
		_, err := gossip.Start(w.Context(), gossip.Config{
			Name: "other", Bind: addrPort.String(), Advertise: addrPort,
			Logger: slog.New(slog.DiscardHandler),
		})
		if err == nil || !strings.Contains(err.Error(), "the gossip port 10.0.0.1:8301") {
			w.Errorf("Start() = %v, want an error that names the gossip port", err)
		}
	})
}

func TestStats(t *testing.T) {
	inWorld(t, func(w *world) {
		w.start(1)
		s := w.pool(1).Stats()
		var missing []string
		for _, k := range []string{"members", "failed", "left", "member_time", "event_time", "encrypted"} {
			if s[k] == "" {
				missing = append(missing, k)
			}
		}
		if len(missing) > 0 || s["members"] != "1" {
			w.Errorf("Stats() = %v, missing %q; want all keys and one member", s, slices.Sorted(slices.Values(missing)))
		}
	})
}
