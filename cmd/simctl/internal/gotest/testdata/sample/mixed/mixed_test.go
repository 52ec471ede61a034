// Package mixed has tests whose verdicts take more than one run.
package mixed

import (
	"io"
	"net"
	"os"
	"os/exec"
	"runtime"
	"runtime/pprof"
	"runtime/trace"
	"sync"
	"syscall"
	"testing"
	"time"
)

func wrong(t *testing.T) { t.Fatal("wrong result") }

func command(*testing.T) { _ = exec.Command("true").Run() }

func descriptors(t *testing.T) {
	if _, err := os.ReadDir("/proc/self/fd"); err != nil {
		t.Fatal(err)
	}
}

func TestWrongAfterGC(t *testing.T) {
	runtime.GC()
	wrong(t)
}

func TestWrongAfterMemStats(t *testing.T) {
	runtime.ReadMemStats(new(runtime.MemStats))
	wrong(t)
}

func TestWrongAfterLookup(t *testing.T) {
	_, _ = net.LookupHost("nothing.invalid")
	_, _ = os.ReadFile("/proc/self/status")
	wrong(t)
}

func require(t *testing.T, ok bool) {
	if !ok {
		t.Fatal("no metric")
	}
}

func TestWrongAfterUsage(t *testing.T) {
	t.Run("usage", func(t *testing.T) { require(t, hasResidentSize()) })
	t.Run("plain", func(t *testing.T) { hasDescriptors(); hasHeap(); wrong(t) })
}

func TestMissingInput(t *testing.T) {
	hasResidentSize()
	if _, err := os.ReadFile("input.txt"); err != nil {
		t.Fatal(err)
	}
}

func TestWrongAfterSiblings(t *testing.T) {
	t.Run("command", command)
	t.Run("descriptors", descriptors)
	t.Run("plain", wrong)
}

func TestWrongBesideSibling(t *testing.T) {
	t.Run("command", func(t *testing.T) { t.Parallel(); go command(t); time.Sleep(time.Second) })
	t.Run("plain", func(t *testing.T) { t.Parallel(); time.Sleep(time.Second); wrong(t) })
}

func TestLacksCommand(t *testing.T) {
	t.Run("command", command)
	t.Run("plain", func(*testing.T) {})
}

func TestLacksProc(t *testing.T) { descriptors(t) }

func TestLacksProcSilently(t *testing.T) { require(t, hasResidentSize() && hasDescriptors()) }

func TestLacksMetrics(t *testing.T) { require(t, hasHeap()) }

func TestLacksMetricsThenProc(t *testing.T) { require(t, hasHeap() && hasResidentSize()) }

func TestLacksProfiler(t *testing.T) { _ = pprof.StartCPUProfile(io.Discard) }

func TestLacksMulticast(t *testing.T) {
	if _, err := net.ListenMulticastUDP("udp4", nil, &net.UDPAddr{IP: net.IPv4(239, 1, 2, 3)}); err != nil {
		t.Fatal(err)
	}
}

func TestLacksLeases(t *testing.T) {
	if _, _, err := syscall.Syscall(syscall.SYS_FCNTL, 0, syscall.F_GETLEASE, 0); err != 0 {
		t.Fatal(err)
	}
}

func TestLacksTracer(t *testing.T) { _ = trace.Start(io.Discard) }

func TestLacksMemStats(t *testing.T) {
	var m runtime.MemStats
	if runtime.ReadMemStats(&m); m.HeapAlloc == 0 {
		t.Fatal("no heap")
	}
}

var allocated *[4]int

// With the real statistics this passes only if nothing else allocates while it takes the lock.
func TestCountsAllocations(t *testing.T) {
	var mu sync.Mutex
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	for i := 0; i < 20; i++ {
		mu.Lock()
		allocated = new([4]int)
		mu.Unlock()
	}
	runtime.ReadMemStats(&after)
	require(t, after.Mallocs-before.Mallocs == 20)
}

var created, updated bool

func TestOrderCreate(t *testing.T) { created = true }

func TestOrderUnrelated(t *testing.T) {}

func TestOrderUpdate(t *testing.T) {
	hasHeap() // must not hide the dependence
	if updated = created; !created {
		t.Fatal("not created")
	}
}

func TestOrderRead(t *testing.T) {
	if !updated {
		t.Fatal("not updated")
	}
}

var owner string

func own(t *testing.T) {
	t.Parallel()
	owner = t.Name()
	if time.Sleep(time.Hour); owner != t.Name() {
		t.Fatalf("disturbed at %d", time.Now().UnixNano())
	}
}

func TestNeighborA(t *testing.T) { own(t) }

func TestNeighborB(t *testing.T) { own(t) }

var started = time.Now()

func TestEvening(t *testing.T) {
	if started.UTC().Hour() >= 22 {
		t.Fatal("closed")
	}
}
