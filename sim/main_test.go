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

	"tribune/internal/testenv"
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

// errorf reports a failure at the current virtual time. It may be called in a node's process.
func (s *fixture) errorf(format string, args ...any) {
	line := fmt.Sprintf("%v: %s\n", s.Now(), fmt.Sprintf(format, args...))
	s.OutOfBand(func() { fmt.Fprint(s.out, line) }) // or the node's kernel would get the write, and the failure would be lost
}

// must panics if err is not nil.
func (s *fixture) must(err error) {
	if err != nil {
		panic(err)
	}
}

// node adds a node with the default clock and disk.
func (s *fixture) node(name string) *sim.Node {
	return s.nodeWith(name, sim.Clock{}, simdisk.Options{})
}

func (s *fixture) nodeWith(name string, c sim.Clock, d simdisk.Options) *sim.Node {
	addr := netip.AddrFrom4([4]byte{10, 0, 0, byte(len(s.Nodes()) + 1)})
	return s.AddNode(sim.NodeConfig{Name: name, Addrs: []netip.Addr{addr}, Clock: c, Disk: d})
}

// lines returns the recorded events of one kind, one per line.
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
	endMarker    = "the end "
	recentEvents = 1 << 16 // number of events that a recording keeps
)

// childMain makes a test case the main function of a child process.
func childMain(test testCase) launch.Main {
	return func(in []byte, out io.Writer) {
		recording := trace.NewRecording(nil, recentEvents)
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
		fmt.Fprint(out, endMarker+recording.Fingerprint())
	}
}

func testCases() map[string]testCase {
	return map[string]testCase{
		"exit": exit, "stop": stop, "kill": kill, "power failure": powerFailure, "pause": pause, "panic": panics,
		"panic at kill": panicAtKill, "clocks": clocks, "stop signal": stopSignal,
		"log": logs, "violations": violations, "streams": streams, "event order": eventOrder, "many restarts": manyRestarts,
		"memory released": memoryReleased, "signals": signals, "machine info": machineInfo, "mains": mains,
		"process exits": processExits, "synced file": syncedFile, "leaked connection": leakedConnection,
		"programs": linkedPrograms, "initializers": initializers, "provided files": providedFiles,
		"ipv6": ipVersions, "directory entries persist": directoryEntriesPersist,
		"interleaved inotify events": interleavedEvents, "full descriptor table": fullDescriptorTable,
		"a read-only disk":         readOnlyDisk,
		"syncs after an overwrite": syncsAfterOverwrite,
		"failed syncs":             failedSyncs, "mmap on a full disk": mmapOnFullDisk, "mmap across a crash": mmapAcrossCrash,
		"raw clocks": rawClocks, "half open": halfOpen, "unbound read": unboundRead,
		"shared port": sharedPort, "misc flags": miscFlags, "own resolvers": ownResolvers,
		"epoll timeouts": epollTimeouts, "epoll_pwait2": epollPwait2, "epoll busy loop": epollBusyLoop,
		"epoll descriptors": epollDescriptors, "epoll network faults": epollNetworkFaults, "epoll send edges": epollSendEdges,
		"epoll lossy transfer": epollLossyTransfer,
		"finalizers":           finalizers, "recovered panics": recoveredPanics, "deadlocks": deadlocks,
		"sidecar processes": sidecarProcesses, "sidecar machine": sidecarMachine, "sidecar resolver": sidecarResolver,
		"aliases": aliases, "observed sends": observedSends,
		"invalid mmap access": invalidMmapAccess,
		"durable calls":       durableCalls, "failed sync of all": failedSyncOfAll, "retries": retries, "redirected output": redirectedOutput,
		"sync errors reach each file": syncErrorsReachEachFile, "log on a full disk": logOnFullDisk,
		"probes of the standard library": probesOfStandardLibrary,
		"lacking features":               lackingFeatures, "machine identity": machineIdentity, "syn count": synCount,
		"random activity": randomActivity(false), "extra random numbers": randomActivity(true),
	}
}

func TestMain(m *testing.M) {
	mains := map[string]launch.Main{"recorded": recordRun, "stopped": stopRun, "unsupported": runUnsupported,
		"linux": onLinux, "world": inTheWorld, "calls on linux": callsOnLinux, "calls in the world": callsInTheWorld,
		"probe": runProbe, "out of memory": childMain(outOfMemory),
		"garbage": childMain(muchGarbage(1)), "little garbage": childMain(muchGarbage(0))}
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
	output, fingerprint, ended := strings.Cut(string(out), endMarker)
	if err != nil || !ended || output != "" {
		t.Fatalf("case %q, seed %d: error %v; want it to finish without output:\n%s%s",
			name, seed, err, output, stderr.String())
	}
	return fingerprint
}

func TestWorld(t *testing.T) {
	testWorld(t, 1)
}

func TestLongWorld(t *testing.T) {
	testenv.Long(t)
	testWorld(t, 2, 3)
}

func testWorld(t *testing.T, seeds ...uint64) {
	for name := range testCases() {
		t.Run(name, func(t *testing.T) {
			for _, seed := range seeds {
				runCase(t, name, seed, launch.Perturb{})
			}
		})
	}
}

func TestRunDependsOnlyOnItsSeed(t *testing.T) {
	seen := map[string]bool{}
	for seed := range uint64(4) {
		want := runCase(t, "random activity", seed, launch.Perturb{})
		if seen[want] {
			t.Errorf("seed %d: fingerprint = %s, as for an earlier seed; want a distinct one", seed, want)
		}
		seen[want] = true
		for _, p := range []launch.Perturb{{}, {EnvBytes: 1 << 16}, {Ballast: 8 << 20, ExtraGC: 1}, {Hash: true}} {
			if got := runCase(t, "random activity", seed, p); got != want {
				t.Errorf("seed %d with %+v: fingerprint = %s, want %s", seed, p, got, want)
			}
		}
	}
}

// TestMainsAreDeterministic tests that a run of ordinary programs (sim.Main) has the same fingerprint when the
// process that runs the world is perturbed (launch.Perturb).
func TestMainsAreDeterministic(t *testing.T) {
	want := runCase(t, "mains", 1, launch.Perturb{})
	for _, p := range []launch.Perturb{{}, {EnvBytes: 1 << 16}, {Ballast: 8 << 20, ExtraGC: 1}, {Hash: true}} {
		if got := runCase(t, "mains", 1, p); got != want {
			t.Errorf("with %+v: fingerprint = %s, want %s", p, got, want)
		}
	}
}

func TestRandomNumbersOfNodesAreIndependent(t *testing.T) {
	for seed := range uint64(3) {
		if a, b := runCase(t, "random activity", seed, launch.Perturb{}),
			runCase(t, "extra random numbers", seed, launch.Perturb{}); a != b {
			t.Errorf("seed %d: fingerprint with extra random numbers consumed on one node = %s, want %s", seed, b, a)
		}
	}
}
