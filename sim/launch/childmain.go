package launch

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"runtime"
	"strings"
	"syscall"
	"time"

	"tribune/sim/detrt"
)

// Main is the function of a child process. It gets its input in in, and writes its output to out.
// When it returns, the process exits with status 0.
type Main func(in []byte, out io.Writer)

// ChildMain must be called at the start of main or TestMain. In a process started by Spawn it runs the
// function Spec.Main and exits; otherwise it returns at once. The function's output is a pipe: a write
// blocks while it is full.
func ChildMain(mains map[string]Main) {
	name, value, _ := strings.Cut(childVar, "=")
	if os.Getenv(name) != value {
		return
	}
	header, input, err := receive()
	if err == nil && mains[header.Main] == nil {
		err = fmt.Errorf("no function %q", header.Main)
	}
	if err != nil {
		fmt.Fprintf(os.Stderr, "child: %v\n", err)
		os.Exit(2)
	}
	ballast := perturb(header.Perturb)
	detrt.Watch(header.Watch)
	// A faulty run could use up all memory, since garbage collection does not start automatically. The
	// limit ends the run instead of affecting the machine.
	if err := LimitMemory(memoryLimit); err != nil {
		fmt.Fprintf(os.Stderr, "child: %v\n", err)
		os.Exit(2)
	}
	// Terminals and timeout commands signal the whole process group. Ignore the signals here, and let
	// the parent decide whether to kill this run.
	signal.Ignore(os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	mains[header.Main](input, descriptor(outputFD))
	runtime.KeepAlive(ballast)
	os.Exit(0)
}

// memoryLimit is the default memory limit of a child in bytes; see LimitMemory.
const memoryLimit = 3 << 30

// LimitMemory sets the memory limit of this process in bytes. A child with a large world calls it to raise the
// default limit of 3 GiB. It does nothing in a build with -race, -asan or -msan.
func LimitMemory(maximum uint64) error {
	if sanitized() {
		return nil
	}
	var limit syscall.Rlimit
	err := syscall.Getrlimit(syscall.RLIMIT_DATA, &limit)
	if err == nil {
		limit.Cur = min(maximum, limit.Max)
		err = syscall.Setrlimit(syscall.RLIMIT_DATA, &limit)
	}
	if err != nil {
		return fmt.Errorf("limit the memory: %w", err)
	}
	return nil
}

func receive() (header childHeader, input []byte, err error) {
	for _, fd := range []int{inputFD, outputFD} {
		// Blocking mode avoids the runtime's poller, which depends on real time.
		if err := syscall.SetNonblock(fd, false); err != nil {
			return header, nil, fmt.Errorf("descriptor %d: %w", fd, err)
		}
	}
	all, err := io.ReadAll(descriptor(inputFD))
	if err != nil {
		return header, nil, fmt.Errorf("reading the input: %w", err)
	}
	if len(all) < 4 || uint64(len(all)-4) < uint64(binary.BigEndian.Uint32(all)) {
		return header, nil, errors.New("unexpected end of the input")
	}
	n := 4 + int(binary.BigEndian.Uint32(all))
	if err := json.Unmarshal(all[4:n], &header); err != nil {
		return header, nil, fmt.Errorf("reading the input: %w", err)
	}
	return header, all[n:], nil
}

// perturb applies the perturbations within the process. The result must stay alive during the run.
func perturb(p Perturb) (ballast [][]byte) {
	for size, total := 16, 0; total < p.Ballast; total += size {
		ballast = append(ballast, make([]byte, size))
		size = size*2%8191 + 16
	}
	if p.Ticker > 0 {
		go func() {
			for range time.Tick(p.Ticker) {
				_ = fmt.Sprint(time.Now())
			}
		}()
	}
	detrt.Perturb(p.ExtraGC)
	return ballast
}

// descriptor is a file descriptor with plain blocking reads and writes.
type descriptor int

func (d descriptor) Read(p []byte) (int, error) {
	for {
		n, err := syscall.Read(int(d), p)
		switch {
		case errors.Is(err, syscall.EINTR):
		case err != nil:
			return 0, err
		case n == 0 && len(p) > 0:
			return 0, io.EOF
		default:
			return n, nil
		}
	}
}

func (d descriptor) Write(p []byte) (int, error) {
	for done := 0; ; {
		n, err := syscall.Write(int(d), p[done:])
		switch {
		case errors.Is(err, syscall.EINTR):
			continue
		case err != nil:
			return done, err
		}
		if done += n; done == len(p) {
			return done, nil
		}
	}
}
