// Package orders has tests with concurrency bugs, and sound ones that look similar.
package orders

import (
	"context"
	"crypto/subtle"
	"math/rand"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

func twice(f func()) {
	var wg sync.WaitGroup
	for i := 0; i < 2; i++ {
		wg.Add(1)
		go func() {
			defer wg.Done()
			f()
		}()
	}
	wg.Wait()
}

func TestFlakyMethod(t *testing.T) {
	var hits atomic.Int64
	twice(func() {
		n := hits.Load()
		hits.Store(n + 1)
	})
	if hits.Load() != 2 {
		t.Error("lost a hit")
	}
}

func TestFlakyFunction(t *testing.T) {
	var hits uint32
	twice(func() { atomic.StoreUint32(&hits, atomic.LoadUint32(&hits)+1) })
	if hits != 2 {
		t.Error("lost a hit")
	}
}

func TestFlakyLateness(t *testing.T) {
	ready := make(chan bool, 10)
	for i := 0; i < cap(ready); i++ {
		go func() { ready <- true }()
	}
	time.Sleep(100 * time.Microsecond)
	if len(ready) < cap(ready) {
		t.Error("not ready")
	}
}

func TestFlakyTimer(t *testing.T) {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Microsecond)
	defer cancel()
	for i := 0; i < 100 && ctx.Err() == nil; i++ {
		select {
		case <-ctx.Done():
			t.Error("expired after the check")
		default:
		}
	}
}

func TestFlakySelect(t *testing.T) {
	closed := make(chan int)
	close(closed)
	select {
	case <-closed:
	case <-closed:
		t.Error("the second case")
	}
}

func TestFlakyMap(t *testing.T) {
	text := ""
	for key := range map[string]int{"a": 1, "b": 2, "c": 3, "d": 4} {
		text += key
	}
	if text != "abcd" {
		t.Error("unsorted")
	}
}

func TestFlakyNumber(t *testing.T) {
	if rand.Intn(2) == 0 {
		t.Error("zero")
	}
}

func TestFlakyClock(t *testing.T) {
	if time.Now().Minute() >= 30 {
		t.Error("too late")
	}
}

func TestLeavesCycle(t *testing.T) {
	var table sync.RWMutex
	table.RLock()
	go func() {
		table.RLock()
		time.Sleep(2 * time.Second)
		table.RLock()
	}()
	time.AfterFunc(time.Second, func() { table.Lock() })
	table.RUnlock()
}

var registry sync.Mutex

func TestLeavesLock(t *testing.T) {
	registry.Lock()
	go func() { registry.Lock() }()
}

func TestLeavesSender(t *testing.T) {
	go tick()
	results := make(chan int)
	go func() { results <- 1 }()
}

func TestLeavesPanic(t *testing.T) {
	time.AfterFunc(time.Second, func() { panic("too late") })
}

func TestLeavesFatalError(t *testing.T) {
	time.AfterFunc(time.Second, func() { new(sync.Mutex).Unlock() })
}

func tick() {
	for range time.Tick(time.Second) {
	}
}

func TestSoundBackground(t *testing.T) {
	jobs, results := make(chan int), make(chan int)
	go tick()
	go func() { <-jobs }()
	go func() { results <- 1 }()
	time.AfterFunc(time.Hour, func() { <-results })
	time.AfterFunc(time.Second, func() { t.Log("late") })
}

func TestSoundPolling(t *testing.T) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Millisecond)
	defer cancel()
	var flag int32
	time.AfterFunc(2*time.Millisecond, func() { atomic.StoreInt32(&flag, 1) })
	for ctx.Err() == nil {
	}
	for subtle.ConstantTimeEq(atomic.LoadInt32(&flag), 0) == 1 {
	}
	go func() {
		for atomic.LoadInt32(&flag) == 1 {
		}
	}()
}

func TestSlowStart(t *testing.T) {
	var started atomic.Bool
	go started.Store(true)
	time.Sleep(5 * time.Millisecond)
	if !started.Load() {
		t.Error("not started")
	}
}
