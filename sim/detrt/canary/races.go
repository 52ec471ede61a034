package main

import (
	"encoding/json"
	"fmt"
	"io"
	"sync"
	"testing/synctest"
	"time"

	"tribune/sim/detrt"
)

// A race is a small program with a bug that only some schedules show. The bug is never a data race: mutexes
// and channels protect the data that decides the outcome. (lockOrder increments noise.n without noise.mu, but nothing
// uses that value.) run reports whether the bug had an effect, and does not return if the bug causes a deadlock.
type race struct {
	name        string
	description string // ends with the bug's depth: the number of ordering constraints that it needs
	run         func(n *noise) (bug bool)
}

func races() []race {
	return []race{
		{"starved-start", "a helper has not been initialized after 60 steps of its caller (depth 1)", starvedStart},
		{"early-response", "a response arrives before its request is registered (depth 1)", earlyResponse},
		{"lost-update", "a counter is read and written in two critical sections (depth 2)", lostUpdate},
		{"check-then-act", "two goroutines withdraw from one account, with a wait between check and withdrawal (depth 2)",
			checkThenAct},
		{"lock-order", "two mutexes are locked in different orders (depth 2)", lockOrder},
		{"missed-wakeup", "a signal is sent between the check and the wait (depth 2)", missedWakeup},
		{"closing", "a connection is used while it is closing (depth 3)", useWhileClosing},
		{"aba", "the head of a list is popped and pushed again before a compare-and-swap (depth 2)", aba},
		{"lease", "a former lock holder writes between another client's read and write (depth 3)", lease},
	}
}

// noise is the irrelevant work of a program: steps that add scheduling points and compute nothing of use.
type noise struct {
	mu       sync.Mutex
	n        int
	requests chan chan bool // received by serve, which stands in for I/O
}

// steps locks and unlocks a mutex a number of times.
func (n *noise) steps(count int) {
	for range count {
		n.mu.Lock()
		n.n++
		n.mu.Unlock()
	}
}

// wait sends a request to another goroutine and waits for the response.
func (n *noise) wait() {
	done := make(chan bool)
	n.requests <- done
	<-done
}

func (n *noise) serve() {
	for done := range n.requests {
		done <- true
	}
}

// guarded is a value protected by a mutex.
type guarded[T any] struct {
	mu sync.Mutex
	v  T
}

func (g *guarded[T]) get() T {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.v
}

func (g *guarded[T]) set(v T) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.v = v
}

func starvedStart(n *noise) bool {
	var ready guarded[bool]
	go ready.set(true)
	n.steps(60)
	return !ready.get()
}

func earlyResponse(n *noise) bool {
	var pending guarded[bool]
	requests, responses := make(chan int, 1), make(chan int, 1)
	go func() {
		n.wait()
		<-requests
		responses <- 1
	}()
	lost := make(chan bool)
	go func() {
		<-responses
		lost <- !pending.get()
	}()
	n.wait()
	requests <- 1
	n.steps(3)
	pending.set(true)
	return <-lost
}

func lostUpdate(n *noise) bool {
	var x guarded[int]
	var wg sync.WaitGroup
	for range 2 {
		wg.Go(func() {
			n.steps(20)
			v := x.get()
			x.set(v + 1)
			n.steps(20)
		})
	}
	wg.Wait()
	return x.get() != 2
}

func checkThenAct(n *noise) bool {
	var balance guarded[int]
	balance.set(1)
	var wg sync.WaitGroup
	for i := range 2 {
		wg.Go(func() {
			for range 1 + 8*i {
				n.wait()
			}
			if balance.get() > 0 {
				n.wait()
				balance.set(balance.get() - 1)
			}
			n.steps(10)
		})
	}
	wg.Wait()
	return balance.get() < 0
}

func lockOrder(n *noise) bool {
	var a, b sync.Mutex
	var wg sync.WaitGroup
	lockBoth := func(first, second *sync.Mutex) {
		n.steps(15)
		first.Lock()
		second.Lock()
		n.n++
		second.Unlock()
		first.Unlock()
		n.steps(15)
	}
	wg.Go(func() { lockBoth(&a, &b) })
	wg.Go(func() { lockBoth(&b, &a) })
	wg.Wait()
	return false
}

func missedWakeup(n *noise) bool {
	var ready guarded[bool]
	signal := make(chan bool)
	go func() {
		n.steps(15)
		ready.set(true)
		select {
		case signal <- true:
		default: // no goroutine waits
		}
	}()
	n.steps(10)
	if !ready.get() {
		<-signal
	}
	return false
}

func useWhileClosing(n *noise) bool {
	type state struct{ closing, closed bool }
	var conn guarded[state]
	var wg sync.WaitGroup
	bug := false
	wg.Go(func() {
		n.steps(10)
		conn.set(state{closing: true})
		n.steps(2)
		conn.set(state{closing: true, closed: true})
		n.steps(10)
	})
	wg.Go(func() {
		n.steps(8)
		if s := conn.get(); s.closing && !s.closed {
			n.steps(1)
			bug = conn.get().closed // the connection was closed while in use
		}
		n.steps(10)
	})
	wg.Wait()
	return bug
}

// aba pops from a list: it reads the head and its successor, and replaces the head by the successor
// if the head has not changed. Meanwhile another goroutine pops two elements and pushes the first
// one again.
func aba(n *noise) bool {
	const none, a, b, c = 0, 1, 2, 3
	var mu sync.Mutex
	head := a
	next := map[int]int{a: b, b: c, c: none}
	free := map[int]bool{}
	read := func() (int, int) {
		mu.Lock()
		defer mu.Unlock()
		return head, next[head]
	}
	compareAndSwap := func(old, replacement int) bool {
		mu.Lock()
		defer mu.Unlock()
		if head != old {
			return false
		}
		head = replacement
		return true
	}
	pop := func() int {
		for {
			h, successor := read()
			if compareAndSwap(h, successor) {
				mu.Lock()
				free[h] = true
				mu.Unlock()
				return h
			}
		}
	}
	var wg sync.WaitGroup
	wg.Go(func() {
		n.steps(10)
		pop()
		n.steps(5)
	})
	wg.Go(func() {
		n.steps(10)
		first := pop()
		pop()
		mu.Lock()
		next[first], head = head, first
		delete(free, first)
		mu.Unlock()
		n.steps(5)
	})
	wg.Wait()
	return free[head]
}

// lease has a former lock holder write under an expired lease, between the read and the write of the new holder.
// The bug is the loss of the former holder's write.
func lease(n *noise) bool {
	var holder, x guarded[int]
	var wg sync.WaitGroup
	wrote := false
	wg.Go(func() {
		n.steps(8)
		if holder.get() == 0 {
			n.steps(2)
			x.set(100)
			wrote = true
		}
		n.steps(10)
	})
	wg.Go(func() {
		n.steps(8)
		holder.set(1)
		v := x.get()
		n.steps(2)
		x.set(v + 1)
		n.steps(10)
	})
	wg.Wait()
	return wrote && x.get() == 1
}

// trialResults is the result of the trials of a race.
type trialResults struct {
	Bugs   []int // trials in which the bug appeared
	Orders int   // number of distinct interleavings
	Turns  detrt.Turns
}

// raceMain returns a program that runs 200 trials of a race, each in a node of its own with a different seed.
// Each trial repeats the race ten times, as a server repeats its work.
func raceMain(r race) func(io.Writer) {
	return func(out io.Writer) {
		const trials, rounds = 200, 10
		var t trialResults
		orders := map[uint64]bool{}
		for i := range trials {
			bug, ended := false, false
			n := &noise{requests: make(chan chan bool)}
			node := detrt.NewNode(fmt.Sprint("trial ", i), uint64(i)*1_000_003)
			node.Go(func() {
				go n.serve()
				for range rounds {
					bug = r.run(n) || bug
				}
				ended = true
			})
			time.Sleep(time.Second)
			synctest.Wait()
			node.Freeze()
			if bug || !ended {
				t.Bugs = append(t.Bugs, i)
			}
			orders[node.Order()] = true
		}
		t.Orders = len(orders)
		t.Turns = detrt.TurnStats()
		if err := json.NewEncoder(out).Encode(t); err != nil {
			fail(err)
		}
	}
}
