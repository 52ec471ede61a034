package good

import (
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"runtime"
	"sync"
	"testing"
	"time"
)

// ticks works only if initialization happens in virtual time.
var ticks = time.Tick(24 * time.Hour)

var prepared bool

func TestMain(m *testing.M) {
	prepared = true
	os.Exit(m.Run())
}

func TestInitialization(t *testing.T) {
	if <-ticks; !prepared {
		t.Error("TestMain did not run")
	}
}

func TestLanguageVersion(t *testing.T) {
	var addresses []*int
	for i := 0; i < 2; i++ {
		addresses = append(addresses, &i)
	}
	if addresses[0] != addresses[1] {
		t.Error("a loop has the semantics of Go 1.22, want those of go.mod")
	}
}

func TestLoopback(t *testing.T) {
	server := httptest.NewServer(http.FileServer(http.Dir("testdata")))
	response, err := http.Get(server.URL + "/greeting.txt")
	if err != nil {
		t.Fatal(err)
	}
	if body, err := io.ReadAll(response.Body); string(body) != "hello\n" {
		t.Errorf("body = %q, %v; want hello", body, err)
	}
}

func TestFiles(t *testing.T) {
	if err := errors.Join(os.WriteFile("testdata/greeting.txt", nil, 0), os.Remove("../go.mod")); err != nil {
		t.Error(err)
	}
	dir := t.TempDir()
	if err := os.Mkdir(filepath.Join(dir, "closed"), 0o500); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Create(filepath.Join(dir, "closed", "file")); !os.IsPermission(err) {
		t.Errorf("Create() in a read-only directory = %v, want no permission", err)
	}
}

func TestComputingTakesTime(t *testing.T) {
	if first, second := time.Now(), time.Now(); !second.After(first) || first.Year() < 2026 {
		t.Errorf("the clock shows %v and then %v", first, second)
	}
}

func TestParallel(t *testing.T) {
	t.Parallel()
	meet := make(chan bool)
	t.Run("send", func(t *testing.T) { t.Parallel(); meet <- true })
	t.Run("receive", func(t *testing.T) { t.Parallel(); <-meet })
}

func TestUnknownName(t *testing.T) {
	if addrs, err := net.LookupHost("nothing.invalid"); err == nil {
		t.Errorf("LookupHost() = %v, want an error", addrs)
	}
}

var global sync.WaitGroup

func TestGlobalWaitGroup(t *testing.T) {
	global.Add(1)
	time.AfterFunc(time.Minute, global.Done)
	global.Wait()
}

func TestFinalizer(t *testing.T) {
	finalized := make(chan bool)
	runtime.SetFinalizer(new([100]byte), func(*[100]byte) { close(finalized) })
	runtime.GC()
	<-finalized
}

// TestBusyGoroutine needs so many events that garbage is collected, while the machine is never idle.
func TestBusyGoroutine(t *testing.T) {
	needsOwnProcess(t)
	go func() {
		for {
			runtime.Gosched()
		}
	}()
	f, err := os.Create(filepath.Join(t.TempDir(), "file"))
	for i := 0; i < 11000 && err == nil; i++ {
		_, err = f.WriteString("x")
	}
	if err != nil {
		t.Error(err)
	}
}

func TestShort(t *testing.T) {
	if testing.Short() {
		t.Skip("too long")
	}
}
