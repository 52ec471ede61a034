package main

import (
	"fmt"
	"io"
	"math/rand/v2"
	"time"

	"tribune/sim/detrt"
)

func timerCanaries() []canary {
	return []canary{
		{"timers-alone", func(out io.Writer) { useTimers(out, func() {}) }},
		{"timers-among-others", func(out io.Writer) { useTimers(out, laterTimers()) }},
	}
}

// useTimers has a node set, stop and wait for timers at random, often for the same instant, while its clock changes.
// It prints what the node observes, and calls between before each step.
func useTimers(out io.Writer, between func()) {
	n := detrt.NewNode("n", 1)
	done := make(chan bool)
	n.Go(func() {
		defer close(done)
		soon := func() time.Duration { return time.Duration(rand.IntN(6)) * time.Millisecond }
		calls := 0
		timer, ticker, call := time.NewTimer(0), time.NewTicker(7*time.Millisecond), time.AfterFunc(0, func() { calls++ })
		for range 2000 {
			between()
			switch rand.IntN(8) {
			case 0:
				fmt.Fprintln(out, "reset", timer.Reset(soon()), call.Reset(soon()))
			case 1:
				fmt.Fprintln(out, "stop", timer.Stop(), call.Stop())
			case 2:
				n.SetRate(int64(90+rand.IntN(20)), 100)
				n.Jump(time.Second)
			default:
				select {
				case at := <-timer.C:
					fmt.Fprintln(out, "timer", at, calls)
				case at := <-ticker.C:
					fmt.Fprintln(out, "tick", at, calls)
				case at := <-time.After(soon()):
					fmt.Fprintln(out, "timeout", at, calls)
				}
			}
		}
	})
	<-done
}

// laterTimers returns a function that sets or stops, out of band, one of some timers that are never due.
func laterTimers() func() {
	r := rand.New(rand.NewPCG(1, 2))
	timers := make([]*time.Timer, 20)
	return func() {
		detrt.OutOfBand(func() {
			i := r.IntN(len(timers))
			if timers[i] == nil || !timers[i].Stop() {
				timers[i] = time.AfterFunc(time.Duration(1+r.IntN(100))*time.Hour, func() {})
			}
		})
	}
}
