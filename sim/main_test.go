package sim_test

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"net/netip"
	"os"
	"strings"
	"testing"

	"tribune/netmodel"
	"tribune/sim"
	"tribune/sim/launch"
	"tribune/sim/simdisk"
	"tribune/sim/trace"
)

// A testCase runs in a simulated world and a process of its own. It fails if it writes anything
// with errorf.
type testCase func(s *fixture)

// fixture is the world of a test case, with its trace and its output.
type fixture struct {
	*sim.World
	recording *trace.Recording
	out       io.Writer
}

// errorf reports a failure at the current virtual time.
func (s *fixture) errorf(format string, args ...any) {
	fmt.Fprintf(s.out, "%v: %s\n", s.Now(), fmt.Sprintf(format, args...))
}

// must ends the test case if there is an error.
func (s *fixture) must(err error) {
	if err != nil {
		panic(err)
	}
}

// node adds a node.
func (s *fixture) node(name string) *sim.Node {
	return s.nodeWith(name, sim.Clock{}, simdisk.Options{})
}

func (s *fixture) nodeWith(name string, c sim.Clock, d simdisk.Options) *sim.Node {
	addr := netip.AddrFrom4([4]byte{10, 0, 0, byte(len(s.Nodes()) + 1)})
	return s.AddNode(sim.NodeConfig{Name: name, Addrs: []netip.Addr{addr}, Clock: c, Disk: d})
}

// lines returns the recorded events of one kind.
func (s *fixture) lines(kind trace.Kind) string {
	var b strings.Builder
	for _, e := range s.recording.Recent() {
		if e.Kind == kind {
			fmt.Fprintf(&b, "%v %s %s\n", e.At, e.Node, e.Text)
		}
	}
	return b.String()
}

const (
	theEnd    = "the end "
	remembers = 1 << 16 // events
)

// childMain makes a test case the main function of a child process.
func childMain(test testCase) launch.Main {
	return func(in []byte, out io.Writer) {
		recording := trace.NewRecording(nil, remembers)
		o := sim.Options{Seed: binary.BigEndian.Uint64(in), Model: netmodel.LAN(), Trace: recording, Mains: true}
		err := sim.Run(o, func(w *sim.World) {
			test(&fixture{w, recording, out})
		})
		if err != nil {
			fmt.Fprintln(out, err)
		}
		if err := sim.Run(o, func(*sim.World) {}); err == nil {
			fmt.Fprintln(out, "a second world started in the same process")
		}
		fmt.Fprint(out, theEnd+recording.Fingerprint())
	}
}

func testCases() map[string]testCase {
	return map[string]testCase{
		"exit": exit, "stop": stop, "kill": kill, "power": power, "pause": pause, "panic": panics,
		"panic and more": panicsAndMore, "clocks": clocks,
		"log": logs, "violations": violations, "streams": streams, "event order": eventOrder, "many restarts": manyRestarts,
		"weighed": memoryReleased,
		"signals": signals, "harmless": harmless, "mains": mains, "ends": ends, "plain files": plainFiles, "leaks": leaks,
		"programs": linkedPrograms, "initializers": initializers, "given files": givenFiles,
		"ipv6": versions, "names outlive": namesOutlive,
		"failed syncs": failedSyncs, "maps on a full disk": mapsOnFullDisk, "maps in a crash": mapsInCrash,
		"raw clocks": rawClocks, "half open": halfOpen, "shared port": sharedPort, "small flags": smallFlags,
		"map faults": mapFaults,
		"talk":       talk(false), "talk, and one draws more": talk(true),
	}
}

func TestMain(m *testing.M) {
	mains := map[string]launch.Main{"taped": recorded, "stopped": stopped, "refused": refused, "linux": onLinux,
		"world": inTheWorld, "calls on linux": callsOnLinux, "calls in the world": callsInTheWorld, "branched": branched}
	for name, s := range testCases() {
		mains[name] = childMain(s)
	}
	launch.ChildMain(mains)
	launch.Ensure("tribune/sim", true, "tribune/sim/testdata/counter", "tribune/sim/testdata/greeter",
		"tribune/sim/testdata/internal/early")
	os.Exit(m.Run())
}

// runCase runs a test case in a child process and returns the fingerprint of its trace.
func runCase(t *testing.T, name string, seed uint64, p launch.Perturb) string {
	t.Helper()
	var stderr bytes.Buffer
	spec := launch.Spec{Main: name, Input: binary.BigEndian.AppendUint64(nil, seed), Perturb: p, Stderr: &stderr}
	out, err := launch.Output(t.Context(), spec)
	output, fingerprint, ended := strings.Cut(string(out), theEnd)
	if err != nil || !ended || output != "" {
		t.Fatalf("seed %d: %v\n%s%s", seed, err, output, stderr.String())
	}
	return fingerprint
}

func TestWorld(t *testing.T) {
	for name := range testCases() {
		t.Run(name, func(t *testing.T) {
			for seed := range uint64(3) {
				runCase(t, name, seed+1, launch.Perturb{})
			}
		})
	}
}

func TestRunDependsOnlyOnItsSeed(t *testing.T) {
	seen := map[string]bool{}
	for seed := range uint64(4) {
		want := runCase(t, "talk", seed, launch.Perturb{})
		if seen[want] {
			t.Errorf("seed %d has the fingerprint of another seed", seed)
		}
		seen[want] = true
		for _, p := range []launch.Perturb{{}, {EnvBytes: 1 << 16}, {Ballast: 8 << 20, ExtraGC: 1}, {Hash: true}} {
			if got := runCase(t, "talk", seed, p); got != want {
				t.Errorf("seed %d with %+v: got %s, want %s", seed, p, got, want)
			}
		}
	}
}

// TestMainsAreDeterministic runs programs that have no code for the simulation.
func TestMainsAreDeterministic(t *testing.T) {
	want := runCase(t, "mains", 1, launch.Perturb{})
	for _, p := range []launch.Perturb{{}, {EnvBytes: 1 << 16}, {Ballast: 8 << 20, ExtraGC: 1}, {Hash: true}} {
		if got := runCase(t, "mains", 1, p); got != want {
			t.Errorf("with %+v: got %s, want %s", p, got, want)
		}
	}
}

func TestRandomNumbersOfNodesAreIndependent(t *testing.T) {
	for seed := range uint64(3) {
		if a, b := runCase(t, "talk", seed, launch.Perturb{}),
			runCase(t, "talk, and one draws more", seed, launch.Perturb{}); a != b {
			t.Errorf("seed %d: %s with fewer draws of one node, %s with more", seed, a, b)
		}
	}
}
