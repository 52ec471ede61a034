package main

import (
	"context"
	"fmt"
	"io"
	"math"
	"os"
	"os/signal"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"tribune/sim/detrt"
)

func callCanaries() []canary {
	return []canary{
		{"calls", systemCalls}, {"signals", signals}, {"polls", polls}, {"variables", perNodeVariables},
		{"limits", limits}, {"statistics", statistics},
	}
}

// systemCalls has a node make system calls through patched functions of package syscall. The node's kernel
// returns 7 and EPROTO for most calls, which a real kernel would not. The last call ends the process.
func systemCalls(out io.Writer) {
	n := detrt.NewNode("n", 1)
	n.SetKernel(func(c detrt.Call) (uintptr, syscall.Errno) {
		switch c.Number {
		case syscall.SYS_EXIT_GROUP:
			fmt.Fprintln(out, "exit with status", c.Args[0])
			os.Exit(0)
		case syscall.SYS_WRITE: // prints to out
			n, err := syscall.Write(int(c.Args[0]), c.Bytes(1, c.Args[2]))
			if err != nil {
				fail(err)
			}
			return uintptr(n), 0
		case detrt.Spawn:
			_, args, _ := c.Command()
			fmt.Fprintln(out, "spawn", args)
			return 0, syscall.ENOEXEC
		}
		fmt.Fprintln(out, "system call", c.Number, "with", c.Args[1])
		return 7, syscall.EPROTO
	})
	fmt.Fprintln(out, "the real process:", os.Getpid() > 7, syscall.Fchmod(-1, 1))
	n.Go(func() {
		fmt.Fprintln(out, "three arguments:", syscall.Fchmod(-1, 1))
		_, err := syscall.Pread(-1, nil, 2)
		fmt.Fprintln(out, "six arguments:", err)
		_, err = syscall.Getpgid(-1)
		fmt.Fprintln(out, "a raw call:", err)
		fmt.Fprintln(out, "a call without an error:", os.Getpid(), unix.Getpid())
		_, _, errno := syscall.AllThreadsSyscall(syscall.SYS_GETPID, 0, 0, 0)
		fmt.Fprintln(out, "a call for all threads:", errno)
		_, _, errno = syscall.AllThreadsSyscall6(syscall.SYS_GETPID, 0, 0, 0, 0, 0, 0)
		fmt.Fprintln(out, "a call for all threads with six arguments:", errno)
		fmt.Fprintln(out, "the time:", syscall.Gettimeofday(&syscall.Timeval{}))
		_, err = syscall.ForkExec("/bin/true", []string{"true"}, nil)
		fmt.Fprintln(out, "a command:", err)
		os.Exit(3)
	})
	time.Sleep(time.Second)
}

// polls has a node wait for data that arrives a second later, while another goroutine waits to read
// from the same descriptor.
func polls(out io.Writer) {
	const fd = detrt.FirstDescriptor
	n := detrt.NewNode("n", 1)
	arrived := make(chan bool)
	n.SetKernel(func(c detrt.Call) (uintptr, syscall.Errno) {
		switch c.Number {
		case syscall.SYS_FCNTL:
			return syscall.O_NONBLOCK, 0
		case syscall.SYS_READ:
			select {
			case <-arrived:
				return 1, 0
			default:
				return 0, syscall.EAGAIN
			}
		case detrt.PollWait:
			<-arrived
		case syscall.SYS_WRITE: // prints to out
			n, err := syscall.Write(int(c.Args[0]), c.Bytes(1, c.Args[2]))
			if err != nil {
				fail(err)
			}
			return uintptr(n), 0
		}
		return 0, 0
	})
	n.Go(func() {
		f := os.NewFile(fd, "slow")
		for range 2 {
			go func() {
				read, err := f.Read(make([]byte, 1))
				fmt.Fprintln(out, detrt.Now().Unix(), read, err)
			}()
		}
	})
	time.Sleep(time.Second)
	close(arrived)
	time.Sleep(time.Second)
}

// Each node has its own copy of these variables.
var (
	counter   int
	counterMu sync.Mutex
)

// perNodeVariables has each node increment its own copy of counter while it holds its own copy of counterMu.
func perNodeVariables(out io.Writer) {
	for i := range 3 {
		n := detrt.NewNode(fmt.Sprint(i), uint64(i))
		n.Go(func() {
			detrt.InitProcess(0)
			for range 2 {
				go func() {
					counterMu.Lock()
					defer counterMu.Unlock()
					counter++
					time.Sleep(time.Duration(i+1) * time.Second)
					fmt.Fprintln(out, i, counter, detrt.Now().Unix())
				}()
			}
		})
	}
	time.Sleep(time.Minute)
	fmt.Fprintln(out, "counter outside the nodes:", counter)
}

// signals has two nodes handle, ignore and reset signals. One signal is simulated, and another is sent to the real
// process.
func signals(out io.Writer) {
	one, other := detrt.NewNode("one", 1), detrt.NewNode("other", 2)
	for _, n := range []*detrt.Node{one, other} { // their output goes to out
		n.SetKernel(func(c detrt.Call) (uintptr, syscall.Errno) {
			r, _, errno := syscall.Syscall6(c.Number, c.Args[0], uintptr(c.Pointer(1)), c.Args[2], c.Args[3], c.Args[4],
				c.Args[5])
			return r, errno
		})
	}
	wait := func(name string) func() {
		return func() {
			fmt.Fprintln(out, name, "ignores SIGTERM:", signal.Ignored(syscall.SIGTERM)) // the real process ignores it
			ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
			signal.Ignore(syscall.SIGUSR1)
			<-ctx.Done()
			stop()
			fmt.Fprintln(out, name, context.Cause(ctx), signal.Ignored(syscall.SIGUSR1))
			signal.Reset(syscall.SIGTERM)
		}
	}
	one.Go(wait("one"))
	other.Go(wait("other"))
	time.Sleep(time.Second)
	fmt.Fprintln(out, one.Handles(syscall.SIGTERM), one.Handles(syscall.SIGUSR1), one.Handles(syscall.SIGHUP))
	one.Signal(syscall.SIGTERM)
	time.Sleep(time.Second)
	fmt.Fprintln(out, one.Handles(syscall.SIGTERM), other.Handles(syscall.SIGTERM))
	// The real process ignores this signal, even if a node handles it.
	fmt.Fprintln(out, syscall.Kill(syscall.Getpid(), syscall.SIGTERM))
	time.Sleep(time.Second)
}

// limits has a node try to change settings of the runtime, which all nodes share.
func limits(out io.Writer) {
	var before, after debug.GCStats // read outside the node, since a node reads zeros
	debug.ReadGCStats(&before)
	detrt.NewNode("n", 1).Go(func() {
		fmt.Fprintln(out, runtime.GOMAXPROCS(2), runtime.GOMAXPROCS(1))
		fmt.Fprintln(out, debug.SetGCPercent(50), debug.SetGCPercent(-1))
		const limit = 1 << 40
		fmt.Fprintln(out, debug.SetMemoryLimit(limit), debug.SetMemoryLimit(math.MaxInt64))
		runtime.GC()
	})
	time.Sleep(time.Second)
	debug.ReadGCStats(&after)
	fmt.Fprintln(out, after.NumGC-before.NumGC)
}

// statistics has a node try to read statistics about the real process.
func statistics(out io.Writer) {
	detrt.NewNode("n", 1).Go(func() {
		var m runtime.MemStats
		runtime.ReadMemStats(&m)
		var gcStats debug.GCStats
		debug.ReadGCStats(&gcStats)
		threads, _ := runtime.ThreadCreateProfile(nil)
		fmt.Fprintln(out, m.HeapAlloc, m.GCCPUFraction, gcStats.NumGC, gcStats.PauseTotal, threads, runtime.NumGoroutine())
		samples := make([]metrics.Sample, len(metrics.All()))
		for i, d := range metrics.All() {
			samples[i].Name = d.Name
		}
		metrics.Read(samples)
		for _, s := range samples {
			switch s.Value.Kind() {
			case metrics.KindUint64:
				fmt.Fprintln(out, s.Name, s.Value.Uint64())
			case metrics.KindFloat64:
				fmt.Fprintln(out, s.Name, s.Value.Float64())
			case metrics.KindFloat64Histogram:
				fmt.Fprintln(out, s.Name, s.Value.Float64Histogram().Counts)
			}
		}
	})
	time.Sleep(time.Second)
}
