package project

import (
	"context"
	"flag"
	"os"
	"os/exec"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

var (
	teardown = flag.Duration("teardown", 0, "the time between the last test and the exit")
	broken   = flag.Bool("broken", false, "fail after the tests")
)

func TestMain(m *testing.M) {
	m.Run()
	time.Sleep(*teardown)
	if *broken {
		os.Exit(4)
	}
}

func TestLateError(t *testing.T) { time.AfterFunc(time.Second, func() { t.Error("late") }) }
func TestLateExit(t *testing.T)  { time.AfterFunc(time.Second, func() { os.Exit(3) }) }
func TestLateLog(t *testing.T)   { time.AfterFunc(time.Second, func() { t.Log("late") }) }
func TestNextQuick(t *testing.T) {}
func TestNextSlow(t *testing.T)  { time.Sleep(2 * time.Second) }

var polluted bool

func TestSharedWrite(t *testing.T) { polluted = true }

func TestSharedRead(t *testing.T) {
	if polluted {
		t.Error("polluted")
	}
}

func TestSize(t *testing.T) { t.Log(size(runtime.NumCPU()), runtime.GOMAXPROCS(0)) }

func TestRealPanics(t *testing.T) { panic(exec.Command("false").Run()) }

func TestRealPasses(t *testing.T) {
	if err := exec.Command("true").Run(); err != nil || size(0) != "none" {
		t.Error(err)
	}
}

func tick() {
	for range time.Tick(10 * time.Millisecond) {
	}
}

func TestHang(t *testing.T) {
	for range 10 {
		go tick()
	}
	<-make(chan int)
}

func TestLeak(t *testing.T) { new(pool[int]).abandon(os.Getpid()) }

var tickets = make(chan int)

func TestSoundServer(t *testing.T) {
	go func() {
		for i := 0; ; i++ {
			tickets <- i
		}
	}()
}

func TestSoundLongLock(t *testing.T) {
	var mu sync.Mutex
	release := make(chan int)
	time.AfterFunc(5*time.Minute, func() { close(release) })
	go tick()
	for range 2 {
		go func() {
			mu.Lock()
			defer mu.Unlock()
			<-release
		}()
	}
}

// race fails if step returns false in one of two goroutines.
func race(t *testing.T, step func() bool) {
	var wg sync.WaitGroup
	for range 2 {
		wg.Go(func() {
			for range 20 {
				if !step() {
					t.Error("overtaken")
				}
			}
		})
	}
	wg.Wait()
}

func TestFlakyThread(t *testing.T) {
	var n atomic.Int32
	race(t, func() bool {
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		return n.Add(1) == n.Load()
	})
}

func TestFlakyLength(t *testing.T) {
	c := make(chan int, 40)
	race(t, func() bool {
		c <- 1
		before := len(c)
		return len(c) == before
	})
}

func TestFlakyStop(t *testing.T) {
	timer := time.NewTimer(time.Hour)
	race(t, func() bool { return timer.Stop() && !timer.Reset(time.Hour) })
}

func punctual(t *testing.T, wait func(time.Duration)) {
	start := time.Now()
	if wait(time.Second); time.Since(start) > time.Second+100*time.Microsecond {
		t.Error("late")
	}
}

func TestFlakySleep(t *testing.T) { punctual(t, time.Sleep) }
func TestFlakyAfter(t *testing.T) { punctual(t, func(d time.Duration) { <-time.After(d) }) }

func TestFlakyDeadline(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	if time.Sleep(time.Second + 20*time.Microsecond); ctx.Err() == nil {
		t.Error("not canceled")
	}
}
