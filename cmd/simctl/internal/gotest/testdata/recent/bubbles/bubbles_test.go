// Package bubbles uses testing/synctest. The tests named Sound pass with go test, and those named Wrong fail.
package bubbles

import (
	"context"
	"os"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestSoundClocks(t *testing.T) {
	for _, d := range []time.Duration{time.Nanosecond, 1000 * time.Hour} {
		t.Run(d.String(), func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				time.AfterFunc(0, func() { time.Sleep(d) })
				ctx, cancel := context.WithTimeout(t.Context(), 2*d)
				defer cancel()
				time.Sleep(d)
				<-ctx.Done()
				want := time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC).Add(3 * d)
				if got := <-time.After(d); !got.Equal(want) {
					t.Errorf("the time is %v, want %v", got, want)
				}
			})
		})
	}
}

func TestSoundWaitsThatAreNotDurable(t *testing.T) {
	var mu sync.Mutex
	var wg sync.WaitGroup
	mu.Lock()
	time.AfterFunc(time.Second, mu.Unlock)
	wg.Go(func() { time.Sleep(2 * time.Second) })
	outside := time.After(3 * time.Second)
	synctest.Test(t, func(t *testing.T) {
		done := false
		go func() {
			mu.Lock()
			wg.Wait()
			<-outside
			done = os.WriteFile(t.TempDir()+"/file", nil, 0o600) == nil
		}()
		if synctest.Wait(); !done {
			t.Error("Wait has returned too early")
		}
	})
}

func TestFlakyUpdate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var n atomic.Int32
		for range 10 {
			go func() { n.Store(n.Load() + 1) }()
		}
		if synctest.Wait(); n.Load() != 10 {
			t.Error("lost an update")
		}
	})
}

func TestWrongDeadlock(t *testing.T) {
	synctest.Test(t, func(*testing.T) { <-make(chan int) })
}

func TestWrongSleepUnderLock(t *testing.T) {
	synctest.Test(t, func(*testing.T) {
		var mu sync.Mutex
		mu.Lock()
		time.AfterFunc(time.Second, mu.Unlock)
		mu.Lock()
	})
}

func TestWrongHangAfterBubble(t *testing.T) {
	synctest.Test(t, func(*testing.T) { time.Sleep(time.Hour) })
	select {}
}

func TestWrongLeak(t *testing.T) {
	synctest.Test(t, func(*testing.T) { go time.Sleep(time.Second) })
}

func TestWrongChannel(t *testing.T) {
	var c chan int
	synctest.Test(t, func(*testing.T) { c = make(chan int) })
	close(c)
}
