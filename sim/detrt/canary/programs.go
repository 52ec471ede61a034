package main

import (
	"bytes"
	"crypto/rand"
	"fmt"
	"hash/maphash"
	"io"
	mathrand "math/rand"
	"runtime"
	"slices"
	"sync"
	"testing/synctest"
	"time"

	"tribune/sim/detrt"
)

// canaries returns all programs except the races, named after the patch or property that they show.
func canaries() []canary {
	return append([]canary{
		{"process-seed", processSeed},
		{"rand", random},
		{"select", selects},
		{"timer-order", timerOrder},
		{"select-timers", selectTimers},
		{"crypto", crypto},
		{"portable-hash", processSeed},
		{"identity-hash", identity},
		{"identity-free", identityReuse},
		{"addresses", addresses},
		{"order", order},
		{"yield", yield},
		{"outside", runQueue},
		{"many-goroutines", manyGoroutines},
		{"no-preemption", compute},
		{"one-cpu", func(out io.Writer) { fmt.Fprintln(out, runtime.NumCPU()) }},
		{"wait", wait},
		{"mutex-idle", mutexIdle},
		{"mutex-clock", mutexClock},
		{"finalizers", finalizers},
	}, slices.Concat(nodeCanaries(), timerCanaries(), libraryCanaries(), pointCanaries(), optionalCanaries(), callCanaries())...)
}

// preexisting is created before the run, so its hash seed comes from the process, not from the run's seed.
var preexisting = func() map[string]int {
	m := map[string]int{}
	for i := range 100 {
		m[fmt.Sprint("key", i)] = i
	}
	return m
}()

func processSeed(out io.Writer) {
	for k := range preexisting {
		fmt.Fprint(out, k, " ")
	}
}

func random(out io.Writer) {
	m := map[int]bool{}
	for i := range 40 {
		m[i] = true
	}
	for k := range m {
		fmt.Fprint(out, k, " ")
	}
	var h maphash.Hash
	fmt.Fprintln(out, mathrand.Int63(), h.Sum64())
}

func selects(out io.Writer) {
	chans := make([]chan int, 4)
	for i := range chans {
		chans[i] = make(chan int, 50)
		for range 50 {
			chans[i] <- i
		}
	}
	for range 100 {
		select {
		case v := <-chans[0]:
			fmt.Fprint(out, v)
		case v := <-chans[1]:
			fmt.Fprint(out, v)
		case v := <-chans[2]:
			fmt.Fprint(out, v)
		case v := <-chans[3]:
			fmt.Fprint(out, v)
		}
	}
}

func timerOrder(out io.Writer) {
	fired := make(chan int, 40)
	for i := range cap(fired) {
		// The order in which the timers fire decides the order in which the goroutines become runnable.
		t := time.NewTimer(time.Second)
		go func() { <-t.C; fired <- i }()
	}
	time.Sleep(time.Minute)
	for range cap(fired) {
		fmt.Fprint(out, <-fired, " ")
	}
}

// selectTimers waits for two timers that expire in the same instant. The winner depends on the order in which
// select registers them, because each timer gets a random tie-breaker when it is registered.
func selectTimers(out io.Writer) {
	var kept []*time.Timer
	for range 10 {
		const pairs = 400
		first := make([]byte, pairs)
		for i := range first {
			a, b := time.NewTimer(time.Second), time.NewTimer(time.Second)
			if i%3 == 0 {
				kept = append(kept, b) // fragments the heap, so that later timers get scattered addresses
			}
			go func() {
				select {
				case <-a.C:
					first[i] = 'a'
				case <-b.C:
					first[i] = 'b'
				}
			}()
		}
		time.Sleep(time.Minute)
		fmt.Fprintf(out, "%s\n", first)
		detrt.Collect()
	}
	runtime.KeepAlive(kept)
}

func crypto(out io.Writer) { fmt.Fprintln(out, rand.Text()) }

// identity iterates over maps keyed by pointers (as hashicorp/raft does), channels (as go-memdb does) and interfaces.
func identity(out io.Writer) {
	pointers, channels, interfaces := map[*int]int{}, map[chan int]int{}, map[any]int{}
	for i := range 100 {
		pointers[new(int)] = i
		channels[make(chan int)] = i
		interfaces[&struct{ a, b string }{}] = i
	}
	for _, v := range pointers {
		fmt.Fprint(out, v, " ")
	}
	for _, v := range channels {
		fmt.Fprint(out, v, " ")
	}
	for _, v := range interfaces {
		fmt.Fprint(out, v, " ")
	}
}

// identityReuse collects garbage between generations of keys, so that addresses are reused. Surviving keys, which
// point into tiny, small and large objects, must still be found.
func identityReuse(out io.Writer) {
	kept := map[*byte]bool{}
	for range 5 {
		identity(out)
		for _, size := range []int{3, 5, 100, 5000, 1 << 20} {
			object := make([]byte, size)
			kept[&object[0]] = true
			kept[&object[size-1]] = true
		}
		detrt.Collect()
		for key := range kept {
			if !kept[key] {
				panic("a key has lost its identity")
			}
		}
	}
}

// order prints the order in which goroutines run.
func order(out io.Writer) {
	const workers, sends = 6, 20
	ping := make(chan int)
	var wg sync.WaitGroup
	for i := range workers {
		wg.Go(func() {
			for range sends {
				ping <- i
			}
		})
	}
	go func() {
		wg.Wait()
		close(ping)
	}()
	for i := range ping {
		fmt.Fprint(out, i)
	}
}

// yield has two goroutines that wake each other, and some that only yield.
func yield(out io.Writer) {
	a, b := make(chan bool), make(chan bool)
	turns := make([]int, 3)
	done := false
	go func() {
		for !done {
			a <- true
			<-b
		}
	}()
	go func() {
		for !done {
			<-a
			b <- true
		}
	}()
	for i := range turns {
		go func() {
			for !done {
				turns[i]++
				runtime.Gosched()
			}
		}()
	}
	for range 1000 {
		runtime.Gosched()
	}
	done = true
	for i, n := range turns {
		if n < 100 {
			fmt.Fprintln(out, "goroutine", i, "starves")
		}
	}
	fmt.Fprintln(out, turns)
}

// runQueue prints the order in which goroutines run. The order is deterministic only if goroutines outside the run's
// synctest bubble stay out of the bubble's run queue.
func runQueue(out io.Writer) {
	results := make(chan string)
	for i := range 20 {
		go func() {
			for j := range 50 {
				results <- fmt.Sprintf("%d.%d", i, j)
			}
		}()
	}
	for range 1000 {
		fmt.Fprint(out, <-results, " ")
	}
}

// manyGoroutines has more runnable goroutines than the local run queue of a P holds.
func manyGoroutines(out io.Writer) {
	var mu sync.Mutex
	var ran []int
	for i := range 3000 {
		go func() {
			runtime.Gosched()
			mu.Lock()
			defer mu.Unlock()
			ran = append(ran, i)
		}()
	}
	time.Sleep(time.Second)
	fmt.Fprintln(out, ran)
}

// burn computes for about the given number of microseconds of real time.
func burn(us int) (sum uint64) {
	for i := range uint64(us) * 1000 {
		sum = sum*31 + i
	}
	return sum
}

// compute has goroutines that compute for more than 10 ms, after which the system monitor would
// preempt them.
func compute(out io.Writer) {
	done := make(chan string)
	for i := range 3 {
		go func() {
			var b bytes.Buffer
			for range 6 {
				fmt.Fprint(&b, burn(5000)%10)
				fmt.Fprint(out, i)
			}
			done <- b.String()
		}()
	}
	for range 3 {
		fmt.Fprintln(out, <-done)
	}
}

// wait calls synctest.Wait, which must treat paused goroutines as blocked, and must not advance
// virtual time.
func wait(out io.Writer) {
	ran := 0
	n := detrt.NewNode("n", 1)
	for range 10 {
		n.Go(func() { ran++; time.Sleep(time.Second); ran++ })
	}
	synctest.Wait()
	fmt.Fprintln(out, ran, time.Now())
	n.Pause()
	time.Sleep(2 * time.Second)
	synctest.Wait()
	fmt.Fprintln(out, ran, time.Now())
	n.Resume()
	synctest.Wait()
	fmt.Fprintln(out, ran, time.Now())
}

// mutexIdle sleeps while it holds a mutex. Virtual time must advance although other goroutines wait for the mutex.
func mutexIdle(out io.Writer) {
	var mu sync.Mutex
	var wg sync.WaitGroup
	for i := range 3 {
		wg.Go(func() {
			mu.Lock()
			defer mu.Unlock()
			time.Sleep(time.Second)
			fmt.Fprint(out, i)
		})
	}
	wg.Wait()
	fmt.Fprintln(out, time.Now())
}

// mutexClock contends for a mutex. Each holder computes for about 0.3 ms of real time, so waiters approach the
// 1 ms after which a stock mutex enters starvation mode and serves them in order.
func mutexClock(out io.Writer) {
	var mu sync.Mutex
	var wg sync.WaitGroup
	for i := range 4 {
		wg.Go(func() {
			for range 15 {
				mu.Lock()
				_ = burn(300)
				fmt.Fprint(out, i)
				runtime.Gosched()
				mu.Unlock()
			}
		})
	}
	wg.Wait()
}

// finalizers runs finalizers and cleanups. Each must run at the first garbage collection after its object became
// unreachable.
func finalizers(out io.Writer) {
	type object struct{ p *int }
	var mu sync.Mutex
	ran := 0
	for range 5 {
		for range 10 {
			t := &object{new(int)}
			runtime.SetFinalizer(t, func(*object) { mu.Lock(); ran++; mu.Unlock() })
			u := &object{new(int)}
			runtime.AddCleanup(u, func(int) { mu.Lock(); ran++; mu.Unlock() }, 0)
		}
		detrt.Collect()
		mu.Lock()
		fmt.Fprint(out, ran, " ")
		mu.Unlock()
	}
}
