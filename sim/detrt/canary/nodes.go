package main

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"io"
	mathrand "math/rand"
	"os"
	"runtime"
	"sync"
	"time"

	"tribune/sim/detrt"
)

func nodeCanaries() []canary {
	return []canary{
		{"clocks", clocks},
		{"rate-change", rateChange},
		{"monotonic", monotonic},
		{"busy-loop", busyLoop},
		{"busy-others", busyOthers},
		{"busy-locks", busyLocks},
		{"busy-yield", busyYield},
		{"streams", streams},
		{"pause", pause},
		{"freeze", freeze},
		{"dead-waiter", deadWaiter},
		{"stop-with-lock", stopWithLock},
		{"memory", memory},
		{"stuck", stuck},
		{"timed-loop", timedLoop},
		{"idle", idle},
		{"panic", panics},
	}
}

// clocks uses each kind of timer on three nodes with different skew and drift. It prints each time
// on the node's clock and in true time.
func clocks(out io.Writer) {
	for i := range 3 {
		n := detrt.NewNode(fmt.Sprint("n", i), uint64(i))
		n.Jump(time.Duration(i) * time.Hour)
		n.SetRate(int64(4+i), 5)
		n.Go(func() {
			t0 := time.Now()
			report := func(what string) {
				fmt.Fprintln(out, i, what, time.Now().Format(time.RFC3339Nano), time.Since(t0),
					detrt.Now().Format(time.RFC3339Nano))
			}
			time.Sleep(time.Second)
			report("slept")
			timer := time.NewTimer(time.Second)
			<-timer.C
			report("timer")
			timer.Reset(2 * time.Second)
			<-timer.C
			report("reset")
			time.AfterFunc(time.Second, func() { report("func"); go report("child of func") })
			tick := time.NewTicker(time.Second)
			for range 3 {
				report((<-tick.C).Format(time.RFC3339Nano))
			}
		})
	}
	time.Sleep(time.Minute)
}

// rateChange changes the rate of a clock while timers are active. They must still fire at the same
// time of the node's clock.
func rateChange(out io.Writer) {
	n := detrt.NewNode("n", 1)
	n.Go(func() {
		go func() {
			t0 := time.Now()
			tick := time.NewTicker(4 * time.Second)
			for range 5 {
				<-tick.C
				fmt.Fprintln(out, "tick", time.Since(t0).Round(time.Microsecond), detrt.Now())
			}
		}()
		t0 := time.Now()
		idle := time.NewTicker(22 * time.Second) // no goroutine waits for it while the rate changes
		time.Sleep(20 * time.Second)
		fmt.Fprintln(out, "slept", time.Since(t0).Round(time.Microsecond), detrt.Now())
		for range 2 {
			<-idle.C
			fmt.Fprintln(out, "idle", time.Since(t0).Round(time.Microsecond), detrt.Now())
		}
	})
	time.Sleep(10 * time.Second)
	n.SetRate(5, 4)
	time.Sleep(4 * time.Second)
	n.SetRate(1, 2)
	time.Sleep(2 * time.Minute)
}

// monotonic shows that a jump of the wall clock does not change measured durations, and prints
// monotonic readings.
func monotonic(out io.Writer) {
	n := detrt.NewNode("n", 1)
	n.Go(func() {
		t0 := time.Now()
		time.Sleep(10 * time.Second)
		fmt.Fprintln(out, time.Since(t0), time.Now(), time.Now().Round(0).Sub(t0.Round(0)))
	})
	time.Sleep(time.Second)
	n.Jump(-time.Hour)
	time.Sleep(time.Minute)
}

// busyLoop reads the clock in a loop until a time is reached.
func busyLoop(out io.Writer) {
	fired := false
	time.AfterFunc(20*time.Millisecond, func() { fired = true })
	for start := time.Now(); time.Since(start) < 50*time.Millisecond; {
	}
	fmt.Fprintln(out, time.Now().Format(time.RFC3339Nano))
	time.Sleep(time.Millisecond)
	fmt.Fprintln(out, fired, time.Now().Format(time.RFC3339Nano))
}

// idle waits forever for an event outside the world.
func idle(io.Writer) {
	r, w, err := os.Pipe()
	if err != nil {
		panic(err)
	}
	defer w.Close()
	_, _ = r.Read(make([]byte, 1)) // forever
}

// busyOthers reads the clock in a loop until three other runnable goroutines of its node have run.
func busyOthers(out io.Writer) {
	detrt.NewNode("busy", 1).Go(func() {
		done := 0
		for range 3 {
			go func() { done++ }()
		}
		for tries := 0; done < 3; tries++ {
			if _ = time.Now(); tries == 100_000 {
				panic("some goroutines have not had a turn")
			}
		}
		fmt.Fprintln(out, time.Now().Format(time.RFC3339Nano))
	})
}

// busyLocks spins on a mutex-protected counter, without reading the clock, until another goroutine and a timer have
// both incremented it.
func busyLocks(out io.Writer) {
	detrt.NewNode("busy", 1).Go(func() {
		var mu sync.Mutex
		counter := 0
		add := func(n int) int {
			mu.Lock()
			defer mu.Unlock()
			counter += n
			return counter
		}
		go add(1)
		time.AfterFunc(25*time.Millisecond, func() { add(1) })
		for tries := 0; add(0) < 2; tries++ {
			if tries == 1_000_000 {
				panic("the loop keeps its turn, or virtual time does not advance")
			}
		}
		fmt.Fprintln(out, time.Now().Format(time.RFC3339Nano))
	})
	time.Sleep(time.Second)
}

// busyYield yields in a loop until a timer fires.
func busyYield(out io.Writer) {
	fired := false
	time.AfterFunc(20*time.Millisecond, func() { fired = true })
	for !fired {
		runtime.Gosched()
	}
	fmt.Fprintln(out, time.Now().Format(time.RFC3339Nano))
}

// streams shows that the random streams of nodes are independent: it prints whether a node gets the same
// random numbers with and without another node that consumes some.
func streams(out io.Writer) {
	var runs [2]bytes.Buffer
	for i := range runs {
		if i > 0 {
			detrt.NewNode("other", 7).Go(func() {
				for range mathrand.Intn(100) {
					time.Sleep(time.Duration(mathrand.Intn(1000)))
				}
			})
		}
		detrt.NewNode("one", 1).Go(func() {
			m := map[int]int{}
			for range 20 {
				m[mathrand.Intn(1000)] = 1
				for k := range m {
					fmt.Fprint(&runs[i], k, " ")
				}
			}
		})
		time.Sleep(time.Second)
	}
	fmt.Fprintln(out, runs[0].Len(), bytes.Equal(runs[0].Bytes(), runs[1].Bytes()))
}

// worker starts a node that prints a line from a ticker, a timer function and a sleep loop.
func worker(name string, out io.Writer) *detrt.Node {
	n := detrt.NewNode(name, 1)
	report := func(what string) { fmt.Fprintln(out, detrt.Now().Format("05.000"), name, what) }
	n.Go(func() {
		go func() {
			for range time.Tick(900 * time.Millisecond) {
				report("tick")
			}
		}()
		var rearm func()
		rearm = func() { report("func"); time.AfterFunc(800*time.Millisecond, rearm) }
		rearm()
		for {
			time.Sleep(700 * time.Millisecond)
			report("slept")
		}
	})
	return n
}

// pause stops a node for three seconds. Timers that expire meanwhile take effect when it resumes.
func pause(out io.Writer) {
	n := worker("n", out)
	time.Sleep(2 * time.Second)
	fmt.Fprintln(out, "pause")
	n.Pause()
	time.Sleep(3 * time.Second)
	fmt.Fprintln(out, "resume")
	n.Resume()
	time.Sleep(2 * time.Second)
}

// freeze stops a node forever, while another one continues.
func freeze(out io.Writer) {
	n := worker("dead", out)
	worker("alive", out)
	time.Sleep(2 * time.Second)
	fmt.Fprintln(out, "freeze")
	n.Freeze()
	time.Sleep(2 * time.Second)
}

// deadWaiter kills a node while it waits for a lock. Other waiters must still get the lock.
func deadWaiter(out io.Writer) {
	var shared sync.Mutex
	acquire := func(name string, hold time.Duration) func() {
		return func() {
			shared.Lock()
			defer shared.Unlock()
			fmt.Fprintln(out, detrt.Now().Format("05.000"), name, "has the lock")
			time.Sleep(hold)
		}
	}
	first, dead, last := detrt.NewNode("first", 1), detrt.NewNode("dead", 2), detrt.NewNode("last", 3)
	first.Go(acquire("first", time.Second))
	time.Sleep(200 * time.Millisecond)
	dead.Go(acquire("dead", time.Second))
	time.Sleep(200 * time.Millisecond)
	last.Go(acquire("last", time.Second))
	dead.Freeze()
	time.Sleep(10 * time.Second)
	fmt.Fprintln(out, "over")
}

// stopWithLock stops nodes by a pause, a freeze or a panic while their goroutines repeatedly take locks that all nodes
// share. A stopped node must not hold such a lock, or the other nodes would block forever.
func stopWithLock(out io.Writer) {
	var outer, inner sync.Mutex
	acquisitions := 0
	stops := []struct {
		name string
		stop func(*detrt.Node)
	}{
		{"pause", (*detrt.Node).Pause},
		{"freeze", (*detrt.Node).Freeze},
		{"panic", func(n *detrt.Node) {
			n.Go(func() { panic("a panic of the node") })
			time.Sleep(time.Nanosecond)
		}},
	}
	for _, s := range stops {
		leaked := 0
		for i := range 20 {
			n := detrt.NewNode(fmt.Sprint(s.name, i), uint64(i))
			for range 3 {
				n.Go(func() {
					for {
						for range 50 {
							outer.Lock()
							inner.Lock()
							acquisitions++
							inner.Unlock()
							outer.Unlock()
						}
						time.Sleep(time.Millisecond)
					}
				})
			}
			time.Sleep(10 * time.Millisecond)
			for range i {
				runtime.Gosched() // so that some of the node's goroutines run before the stop
			}
			s.stop(n)
			if !outer.TryLock() {
				leaked++
				outer = sync.Mutex{}
				continue
			}
			outer.Unlock()
			n.Freeze()
		}
		fmt.Fprintln(out, s.name+": leaked locks:", leaked)
	}
}

// memory shows that the goroutines and timers of a frozen node do nothing, and that their memory is
// garbage from that moment on.
func memory(out io.Writer) {
	type object struct{ p *int }
	freed := 0
	track := func() *object {
		t := &object{new(int)}
		runtime.SetFinalizer(t, func(*object) { freed++ })
		return t
	}
	n := detrt.NewNode("dead", 1)
	n.Go(func() {
		t := track()
		time.Sleep(time.Hour)
		fmt.Fprintln(out, t)
	})
	n.Go(func() {
		t := track()
		time.AfterFunc(time.Minute, func() { fmt.Fprintln(out, t) })
	})
	n.Go(func() {
		for range time.Tick(time.Minute) {
			fmt.Fprintln(out, "a tick")
		}
	})
	time.Sleep(time.Second)
	detrt.Collect()
	fmt.Fprintln(out, freed, "freed while alive")
	n.Freeze()
	for range 2 {
		detrt.Collect()
	}
	fmt.Fprintln(out, freed, "freed")
	time.Sleep(2 * time.Hour)
}

// stuck never ends. The watchdog must print the goroutine and its node.
func stuck(out io.Writer) {
	detrt.NewNode("culprit", 1).Go(func() {
		for range 1000 { // as for log lines; these reads do not make it a timed loop
			_ = time.Now()
		}
		spinForever()
	})
	time.Sleep(time.Second)
	fmt.Fprintln(out, "not reached")
}

// timedLoop works until an hour has passed. Each round gains a microsecond, and takes far longer on any machine.
func timedLoop(out io.Writer) {
	detrt.NewNode("culprit", 1).Go(func() {
		const freeReads = 10_000 // they take no virtual time
		for range freeReads {
			_ = time.Now()
		}
		hashForAnHour()
	})
	time.Sleep(time.Hour)
	fmt.Fprintln(out, "not reached")
}

func hashForAnHour() {
	data := make([]byte, 1<<20)
	for start := time.Now(); time.Since(start) < time.Hour; {
		sha256.Sum256(data)
	}
}

func spinForever() {
	for n := 0; n >= 0; n = n*5 + 1&7 {
		if n > 1000 {
			n = 0
		}
	}
}

// panics has one node panic. The world and the other node continue, and the world can read the panic's text.
func panics(out io.Writer) {
	bad, good := detrt.NewNode("bad", 1), detrt.NewNode("good", 2)
	bad.Go(func() {
		go func() {
			for {
				time.Sleep(time.Second)
				fmt.Fprintln(out, "bad still runs")
			}
		}()
		time.Sleep(2500 * time.Millisecond)
		panic(fmt.Errorf("no disk"))
	})
	good.Go(func() {
		for range 5 {
			time.Sleep(time.Second)
			fmt.Fprintln(out, "good runs")
		}
	})
	time.Sleep(6 * time.Second)
	text, ok := bad.Panicked()
	fmt.Fprintln(out, detrt.Panics(), text, ok)
	_, ok = good.Panicked()
	fmt.Fprintln(out, ok)
}
