package bad

import (
	"os"
	"sync"
	"testing"
	"time"
)

// account locks each access, but not a deposit as a whole. The race detector cannot see that.
type account struct {
	mu      sync.Mutex
	balance int
}

func (a *account) get() int {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.balance
}

func (a *account) deposit(n int) {
	sum := a.get() + n
	a.mu.Lock()
	defer a.mu.Unlock()
	a.balance = sum
}

func twice(f func()) {
	var wg sync.WaitGroup
	wg.Add(2)
	go func() { f(); wg.Done() }()
	go func() { f(); wg.Done() }()
	wg.Wait()
}

func TestLostUpdate(t *testing.T) {
	var a account
	twice(func() {
		for i := 0; i < 5; i++ {
			a.deposit(1)
		}
	})
	if a.get() != 10 {
		t.Errorf("balance = %d at %v, want 10", a.get(), time.Now().UnixNano())
	}
}

var counter int

func TestDataRace(t *testing.T) { twice(func() { counter++ }) }

func TestImpatient(t *testing.T) {
	done := make(chan bool, 1)
	go func() {
		var a account
		for i := 0; i < 100; i++ {
			a.deposit(1)
		}
		done <- true
	}()
	select {
	case <-done:
	case <-time.After(5 * time.Millisecond):
		t.Error("too slow")
	}
}

func TestSubtest(t *testing.T) {
	t.Run("right", func(t *testing.T) { t.Log("fine") })
	t.Run("wrong", func(t *testing.T) {
		t.Error("first")
		t.Error("second")
	})
}

func TestDeadlock(t *testing.T) {
	var a account
	a.mu.Lock()
	a.get()
}

func TestPanic(t *testing.T) { panic("in the test") }

func TestPanicElsewhere(t *testing.T) {
	go func() { panic("in a goroutine") }()
	time.Sleep(time.Second)
}

func TestExit(t *testing.T) { os.Exit(3) }
