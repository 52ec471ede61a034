package nemesis_test

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"tribune/impl/host"
	"tribune/netmodel"
	"tribune/sim"
	"tribune/sim/launch"
	"tribune/sim/nemesis"
	"tribune/sim/simdisk"
	"tribune/sim/trace"
)

// A testCase is a cluster of three nodes that run the same program, with faults. It runs in its own process.
type testCase struct {
	topology *nemesis.Topology // default: topology()
	faults   []nemesis.Fault
	recorded bool        // record the hits of triggers
	program  sim.Program // default: count
	// check inspects the world about 2 s after Heal, which is called at 8 s; it may be nil.
	check func(s *fixture)
}

// fixture is the state at a test case's end.
type fixture struct {
	*sim.World
	cluster *cluster
	nemesis *nemesis.Nemesis
	events  []trace.Event
	// hits are the recorded hits of a test case with a recorder.
	hits []nemesis.Hit
	out  io.Writer
}

func (s *fixture) errorf(format string, args ...any) { fmt.Fprintf(s.out, format+"\n", args...) }

// injections lists the injections with their times.
func (s *fixture) injections() []string {
	var all []string
	for _, l := range s.nemesis.Log() {
		all = append(all, fmt.Sprintf("%v %s", l.At.Truncate(time.Millisecond), l.Text))
	}
	return all
}

// checkLog compares the injections, with their times, with want.
func (s *fixture) checkLog(want ...string) {
	if got := strings.Join(s.injections(), "\n"); got != strings.Join(want, "\n") {
		s.errorf("Nemesis.Log() =\n%s\nwant\n%s", got, strings.Join(want, "\n"))
	}
}

// checkQuiet reports an error if a node logs a line in [from, to).
func (s *fixture) checkQuiet(node string, from, to time.Duration) {
	for _, e := range s.events {
		if e.Node == node && e.Kind == trace.Log && e.At >= from && e.At < to {
			s.errorf("%s logged %q at %v, want no log line from %v to %v", node, e.Text, e.At, from, to)
		}
	}
}

// checkDropped checks the number of dropped datagrams on each link, with a tolerance of one.
func (s *fixture) checkDropped(want map[string]int) {
	lost := map[string]int{}
	for _, e := range s.events {
		if e.Kind == trace.NetDrop {
			lost[e.Peer+">"+e.Node]++
		}
	}
	for _, link := range []string{"n1>n2", "n2>n1", "n1>n3", "n3>n1", "n2>n3", "n3>n2"} {
		if d := lost[link] - want[link]; d < -1 || d > 1 {
			s.errorf("%d datagrams were dropped on the link %s, want %d ± 1", lost[link], link, want[link])
		}
	}
}

// eventsAfter returns the events that follow the first one with the given node and text.
func (s *fixture) eventsAfter(node, text string) []trace.Event {
	for i, e := range s.events {
		if e.Node == node && e.Text == text {
			return s.events[i+1:]
		}
	}
	return nil
}

// checkLosses compares the data that disks lost in power failures, according to Nemesis.Log, with the node's
// data losses in the trace.
func (s *fixture) checkLosses(node string) {
	var logged, traced []string
	for _, l := range s.nemesis.Log() {
		logged = append(logged, l.Lost...)
	}
	for _, e := range s.events {
		if e.Node == node && e.Kind == trace.Life && strings.HasPrefix(e.Text, "lost ") {
			traced = append(traced, node+" "+e.Text)
		}
	}
	if !slices.Equal(logged, traced) || len(logged) > 0 && !strings.Contains(logged[0], "/count") {
		s.errorf("Nemesis.Log() has the losses %q, want those of the trace, %q, with /count in the first",
			logged, traced)
	}
}

// cluster implements nemesis.Cluster for three nodes. The first running one has the role "first".
type cluster struct {
	world   *sim.World
	down    map[string]int
	program sim.Program
}

func topology() nemesis.Topology {
	return nemesis.Topology{
		Servers: []string{"n1", "n2", "n3"},
		Ports:   map[string]uint16{"echo": 7},
		Roles: []nemesis.Role{
			{Name: "first", Words: "the first live node"}, {Name: "rest", ComplementOf: "first"},
		},
		Kinds: []nemesis.Kind{{Name: "broken", Instant: true, Words: "the code of the fault panics"}},
		Points: []nemesis.Trigger{{
			Name: "greets", About: "greets another",
			Event: nemesis.EventMatch{Kind: trace.Log, Text: `^DEBUG hello (?P<peer>\S+)`, Debug: true},
		}},
	}
}

func (c *cluster) Who(id string) string {
	for _, name := range topology().Servers {
		if id == "first" && c.world.Node(name).Running() || id == "number-"+name[1:] {
			return name
		}
	}
	return ""
}

func (c *cluster) Down(node string, end func()) {
	c.down[node]++
	end()
}

func (c *cluster) Up(node string) {
	if c.down[node]--; c.down[node] == 0 && !c.world.Node(node).Running() {
		c.world.Node(node).Start(c.program)
	}
}

func (c *cluster) Repair(node *sim.Node) {
	time.Sleep(time.Second)
	c.world.Recordf(trace.Fault, "", "", "%s is repaired", node.Name())
}

func (c *cluster) Begin(s nemesis.Injection, _ []string) func() {
	if s.Kind == "broken" {
		panic("no such file")
	}
	return func() {}
}

// busyProgram is like count, but with eight goroutines, each with its own file.
func busyProgram(ctx context.Context, h host.Host, log *slog.Logger) error {
	errs := make(chan error)
	for i := range 8 {
		go func() { errs <- countIn(ctx, fmt.Sprint("/count", i), h, log) }()
	}
	return <-errs
}

// count appends to a file every 100 ms, syncs it and logs the count. Then it syncs the directory, and logs
// a warning if that fails.
func count(ctx context.Context, h host.Host, log *slog.Logger) error {
	return countIn(ctx, "/count", h, log)
}

func countIn(ctx context.Context, file string, h host.Host, log *slog.Logger) error {
	f, err := h.FS().OpenFile(file, os.O_CREATE|os.O_RDWR|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	log.Debug("hello number-3")
	tick := time.NewTicker(100 * time.Millisecond)
	for n := 1; ; n++ {
		select {
		case <-ctx.Done():
			return f.Close()
		case <-tick.C:
		}
		if _, err := f.Write([]byte("x")); err != nil {
			return err
		}
		if err := f.Sync(); err != nil {
			return err
		}
		log.Info("counted", "n", n)
		if err := h.FS().SyncDir("/"); err != nil {
			log.Warn("directory sync failed")
		}
	}
}

// sendDatagrams sends a datagram to every node, including its own, every 100 ms.
func sendDatagrams(ctx context.Context, h host.Host, _ *slog.Logger) error {
	socket, err := h.Network().ListenPacket(ctx, "udp", ":7")
	if err != nil {
		return err
	}
	for tick := time.NewTicker(100 * time.Millisecond); ; {
		select {
		case <-ctx.Done():
			return socket.Close()
		case <-tick.C:
		}
		for i := range topology().Servers {
			to := net.UDPAddrFromAddrPort(netip.AddrPortFrom(netip.AddrFrom4([4]byte{10, 0, 0, byte(i + 1)}), 7))
			if _, err := socket.WriteTo([]byte("hello"), to); err != nil {
				return err
			}
		}
	}
}

// echoClient runs an echo server, and sends a byte to n1 every 100 ms over TCP. It reconnects if a write or
// a read fails, for example after a timeout of 1 s.
func echoClient(ctx context.Context, h host.Host, log *slog.Logger) error {
	l, err := h.Network().Listen(ctx, "tcp", ":7")
	if err != nil {
		return err
	}
	go func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			go func() { _, _ = io.Copy(c, c) }()
		}
	}()
	for ctx.Err() == nil {
		c, err := h.Network().Dial(ctx, "tcp", "n1:7")
		if err != nil {
			log.Info(err.Error())
			time.Sleep(time.Second)
			continue
		}
		log.Info("connected")
		for response := make([]byte, 1); err == nil; time.Sleep(100 * time.Millisecond) {
			_ = c.SetDeadline(time.Now().Add(time.Second))
			if _, err = c.Write([]byte("x")); err == nil {
				_, err = c.Read(response)
			}
		}
		_ = c.Close()
	}
	return l.Close()
}

const endMarker = "the end "

func childMain(test testCase) launch.Main {
	return func(in []byte, out io.Writer) {
		seed := binary.BigEndian.Uint64(in)
		schedule, err := sim.ParseSchedule(string(in[8:]))
		if err != nil {
			fmt.Fprintln(out, err)
			return
		}
		program := test.program
		if program == nil {
			program = count
		}
		recording := trace.NewRecording(nil, 1<<14)
		cast := topology()
		if test.topology != nil {
			cast = *test.topology
		}
		recorder := nemesis.NewRecorder(cast, 5)
		err = sim.Run(sim.Options{Seed: seed, Schedule: schedule, Model: netmodel.LAN(), Trace: recording},
			func(w *sim.World) {
				s := &fixture{World: w, cluster: &cluster{w, map[string]int{}, program}, out: out}
				s.nemesis = nemesis.New(w, cast, s.cluster)
				if test.recorded {
					recorder.Attach(w)
				}
				injections := cast.Draw(test.faults, seed, 8*time.Second)
				s.nemesis.Arm(injections)
				for i, name := range topology().Servers {
					addr := netip.AddrFrom4([4]byte{10, 0, 0, byte(i + 1)})
					n := w.AddNode(sim.NodeConfig{
						Name: name, Addrs: []netip.Addr{addr}, Disk: simdisk.Options{Sync: netmodel.Constant(time.Millisecond)},
					})
					n.Start(program)
				}
				for _, name := range cast.Sidecars {
					machine, _, _ := strings.Cut(name, "/")
					w.Node(machine).AddSidecar(name, simdisk.Options{}).Start(program)
				}
				s.nemesis.Schedule(injections)
				time.Sleep(8 * time.Second)
				s.nemesis.Heal()
				time.Sleep(2050 * time.Millisecond)
				s.events, s.hits = recording.Recent(), recorder.Hits()
				for _, name := range slices.Concat(topology().Servers, cast.Sidecars) {
					if n := w.Node(name); !n.Running() || n.Paused() {
						s.errorf("%s is down or paused after Heal(), want it running", name)
					}
				}
				if test.check != nil {
					test.check(s)
				}
			})
		if err != nil {
			fmt.Fprintln(out, err)
		}
		fmt.Fprint(out, endMarker+recording.Fingerprint())
	}
}

func TestMain(m *testing.M) {
	mains := map[string]launch.Main{}
	for name, test := range testCases() {
		mains[name] = childMain(test)
	}
	for name, test := range panicCases() {
		mains[name] = childMain(test)
	}
	launch.ChildMain(mains)
	launch.Ensure("tribune/sim/nemesis", true)
	os.Exit(m.Run())
}

// runCase runs a test case and returns its fingerprint.
func runCase(t *testing.T, name string, seed uint64) string {
	t.Helper()
	return runCaseWithSchedule(t, name, seed, "shuffle")
}

func runCaseWithSchedule(t *testing.T, name string, seed uint64, schedule string) string {
	t.Helper()
	var stderr bytes.Buffer
	input := append(binary.BigEndian.AppendUint64(nil, seed), schedule...)
	out, err := launch.Output(t.Context(), launch.Spec{Main: name, Input: input, Stderr: &stderr})
	output, fingerprint, ended := strings.Cut(string(out), endMarker)
	if err != nil || !ended || output != "" {
		t.Fatalf("%s, seed %d: %v\n%s%s", schedule, seed, err, output, stderr.String())
	}
	return fingerprint
}
