package good

import (
	"flag"
	"net"
	"os"
	"regexp"
	"runtime"
	"runtime/pprof"
	"strings"
	"sync"
	"testing"
	"time"
)

func listen(t *testing.T) net.Listener {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	return l
}

// needsOwnProcess skips a test in the run of all tests together.
func needsOwnProcess(t *testing.T) {
	if flag.Lookup("test.run").Value.String() == "." {
		t.SkipNow()
	}
}

func TestSeesOnlyItsGoroutines(t *testing.T) {
	needsOwnProcess(t)
	go listen(t).Accept()
	time.Sleep(time.Second)
	if n := runtime.NumGoroutine(); n != 3 {
		t.Errorf("NumGoroutine() = %d, want 3", n)
	}
	for debug, want := range map[int]string{
		1: `^goroutine profile: total 3\n`,
		2: `(?s)^goroutine \d+ \[running\]:\n.* \[IO wait\]:\ninternal/poll.runtime_pollWait\(`,
	} {
		var b strings.Builder
		err := pprof.Lookup("goroutine").WriteTo(&b, debug)
		if !regexp.MustCompile(want).MatchString(b.String()) || regexp.MustCompile(`cmd/tribune|durable`).MatchString(b.String()) {
			t.Errorf("profile = %s, %v; want a match of %q, and nothing of the simulator", &b, err, want)
		}
	}
}

func TestFlags(t *testing.T) {
	needsOwnProcess(t)
	flag.Visit(func(f *flag.Flag) {
		if f.Name == "test.parallel" || f.Name == "test.count" || f.Name == "test.skip" && f.Value.String() == "" {
			t.Errorf("-%s is set", f.Name)
		}
	})
	if deadline, _ := t.Deadline(); time.Until(deadline).Round(time.Minute) != 10*time.Minute {
		t.Errorf("Deadline() = %v, want it in 10 minutes", deadline)
	}
}

func TestMaxProcs(t *testing.T) {
	if runtime.GOMAXPROCS(4); runtime.GOMAXPROCS(0) != 4 {
		t.Error("GOMAXPROCS(4) has no effect")
	}
	if runtime.SetDefaultGOMAXPROCS(); runtime.GOMAXPROCS(0) != runtime.NumCPU() {
		t.Error("SetDefaultGOMAXPROCS() has no effect")
	}
}

func TestFileAboveModule(t *testing.T) {
	if _, err := os.ReadFile("../../../gotest.go"); err != nil {
		t.Error(err)
	}
}

func TestLargeWrite(t *testing.T) {
	conn, err := net.Dial("tcp", listen(t).Addr().String())
	if err == nil {
		_, err = conn.Write(make([]byte, 2<<20))
	}
	if err != nil {
		t.Error(err)
	}
}

func TestManyLocks(t *testing.T) {
	var mu sync.Mutex
	start := time.Now()
	for i := 0; i < 1e6; i++ {
		mu.Lock()
		mu.Unlock()
	}
	if took := time.Since(start); took > 200*time.Millisecond {
		t.Errorf("a million locks took %v", took)
	}
}

func TestOldTimers(t *testing.T) {
	timer := time.NewTimer(time.Millisecond)
	time.Sleep(time.Second)
	if old := strings.HasPrefix(runtime.Version(), "go1.26"); timer.Stop() == old {
		t.Errorf("Stop() of an expired timer = %v with %s", old, runtime.Version())
	}
}

func TestOldTimerInBusyLoop(t *testing.T) {
	ticker := time.NewTicker(time.Millisecond)
	defer ticker.Stop()
	for end := time.Now().Add(50 * time.Millisecond); time.Now().Before(end); {
	}
	<-time.After(0)
}
