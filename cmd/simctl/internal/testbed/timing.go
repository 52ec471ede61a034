package testbed

import (
	"math/rand/v2"
	"time"

	"golang.org/x/sys/unix"

	"tribune/netmodel"
	"tribune/sim"
	"tribune/sim/detrt"
	"tribune/sim/simdisk"
)

// timeOfDay returns the time at which a run begins. Under stress any 24 consecutive seeds cover all hours, and some
// begin just before the next hour.
func timeOfDay(s Spec) time.Duration {
	const stride = 7 // coprime to 24
	rng := sim.Stream(s.Seed, "start")
	within := time.Duration(rng.Int64N(int64(time.Hour)))
	if !s.Stress {
		return within
	}
	if rng.IntN(4) == 0 {
		within = time.Hour - 10*time.Second>>rng.IntN(11)
	}
	return time.Duration(s.Seed%24*stride%24)*time.Hour + within
}

// disk returns the latencies of a local SSD, or under stress those of a shared network disk.
func disk(s Spec) simdisk.Options {
	if s.Stress {
		return simdisk.Options{
			Sync: netmodel.LogNormal(5*time.Millisecond, 1), Write: netmodel.LogNormal(30*time.Microsecond, 1.5),
		}
	}
	return simdisk.Options{Sync: netmodel.Between(500*time.Microsecond, 2*time.Millisecond)}
}

// callTime returns the durations of system calls. Those that may change a directory take longer.
func callTime() func(number uintptr) time.Duration {
	rng := rand.New(detrt.Timing)
	short := netmodel.Between(time.Microsecond, 10*time.Microsecond)
	long := netmodel.Between(20*time.Microsecond, 200*time.Microsecond)
	return func(number uintptr) time.Duration {
		switch number {
		case unix.SYS_OPENAT, unix.SYS_MKDIRAT, unix.SYS_RENAMEAT, unix.SYS_RENAMEAT2, unix.SYS_UNLINKAT:
			return long.Draw(rng)
		}
		return short.Draw(rng)
	}
}

// pace returns the speed of computation.
func pace(s Spec) detrt.Pace {
	rng := sim.Stream(s.Seed, "pace")
	p := detrt.Pace{Seed: rng.Uint64(), Step: time.Microsecond}
	if s.Stress {
		p.Step *= 2
		p.StallEvery = 20 << rng.IntN(8) // short tests need frequent stalls to see any, and long ones survive few
		p.MaxStall = 50 * time.Millisecond
	}
	return p
}

// loopback returns the latency of packets within the machine.
func loopback() netmodel.Dist { return netmodel.Between(2*time.Microsecond, 20*time.Microsecond) }

// pauseForever stops the machine's process from time to time.
func pauseForever(w *sim.World, machine *sim.Node) {
	const meanInterval = time.Second
	rng, length := w.Stream("pauses"), netmodel.Between(5*time.Millisecond, 100*time.Millisecond)
	for {
		time.Sleep(time.Duration(rng.ExpFloat64() * float64(meanInterval)))
		resume := machine.Pause()
		time.Sleep(length.Draw(rng))
		resume()
	}
}
