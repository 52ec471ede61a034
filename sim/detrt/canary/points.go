package main

import (
	"fmt"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"tribune/sim/detrt"
)

// pointCanaries returns the canaries for the scheduling points. They detect nothing under the "shuffle"
// schedule, which preempts only busy loops.
func pointCanaries() []canary {
	return []canary{
		{"point-send", points(func() func() {
			c := make(chan int, pointRepeats)
			return func() { c <- 1 }
		})},
		{"point-receive", points(func() func() {
			c := make(chan int, pointRepeats)
			for range pointRepeats {
				c <- 1
			}
			return func() { <-c }
		})},
		{"point-close", points(func() func() {
			return func() { close(make(chan int)) }
		})},
		{"point-select", points(func() func() {
			a, b := make(chan int), make(chan int)
			return func() {
				select {
				case <-a:
				case <-b:
				default:
				}
			}
		})},
		{"point-lock", points(func() func() {
			var mu sync.Mutex
			return func() {
				mu.Lock()
				defer mu.Unlock()
			}
		})},
		{"point-rlock", points(func() func() {
			var mu sync.RWMutex
			return func() {
				mu.RLock()
				defer mu.RUnlock()
			}
		})},
		// Time.String runs a sync.Once on first use. The ticker of launch.Perturb, outside the synctest bubble,
		// also formats times, so that Once may or may not have run already.
		{"point-once", points(func() func() {
			var mu sync.Mutex
			return func() {
				mu.Lock()
				defer mu.Unlock()
				_ = time.Now().String()
			}
		})},
		{"point-pool", func(out io.Writer) {
			run := points(func() func() {
				var mu sync.Mutex
				return func() {
					mu.Lock()
					defer mu.Unlock()
					_ = fmt.Sprint(1)
				}
			})
			for range 10 {
				detrt.Collect()
				run(out)
			}
		}},
	}
}

// optionalCanaries returns the canaries for the points that a schedule may add. Their names are "optional-CLASS-...".
func optionalCanaries() []canary {
	repeat := func(do func()) func(io.Writer) { return points(func() func() { return do }) }
	return []canary{
		{"optional-go-statement", repeat(func() { go func() {}() })},
		{"optional-sync-map", repeat(func() { new(sync.Map).Load(1) })},
		{"optional-sync-group", repeat(func() { new(sync.WaitGroup).Wait() })},
		{"optional-sync-once", repeat(func() { new(sync.Once).Do(func() { close(make(chan int)) }) })},
		{"optional-atomic-integer", repeat(func() { new(atomic.Int64).Add(1) })},
		{"optional-atomic-value", repeat(func() { new(atomic.Value).Store(1) })},
		{"optional-wake-signal", repeat(func() { sync.NewCond(nil).Signal() })},
	}
}

// pointRepeats is the number of times that each goroutine repeats its operation.
const pointRepeats = 20

// points has three goroutines of a node repeat an operation, each on an object of its own, and
// prints the order of their steps.
func points(prepare func() (do func())) func(io.Writer) {
	return func(out io.Writer) {
		var log []byte
		n := detrt.NewNode("n", 1)
		n.Go(func() {
			work := []func(){prepare(), prepare(), prepare()}
			for i, do := range work {
				go func() {
					for range pointRepeats {
						do()
						log = append(log, 'a'+byte(i))
					}
				}()
			}
		})
		time.Sleep(time.Second)
		fmt.Fprintf(out, "%s\n", log)
	}
}
