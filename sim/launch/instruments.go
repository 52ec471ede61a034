package launch

import (
	"context"
	"fmt"
	"os"
	"time"

	"golang.org/x/sys/unix"
)

// Instruments configure the process of an instrumented binary, such as one with coverage counters. They travel in a
// context, like an httptrace.ClientTrace, since the layers between a command and Spawn have no use for them.
type Instruments struct {
	// Env has additional environment variables, as KEY=value.
	Env []string
	// CPULimit is the processor time, rounded up to seconds, after which the process is killed; 0: none.
	CPULimit time.Duration
	// Exited is called by Child.Wait with the state of the ended process; it may be nil.
	Exited func(*os.ProcessState)
}

type instrumentsKey struct{}

// WithInstruments returns a context with which Spawn applies i to each child, instead of any instruments of ctx.
func WithInstruments(ctx context.Context, i Instruments) context.Context {
	return context.WithValue(ctx, instrumentsKey{}, i)
}

func instrumentsOf(ctx context.Context) Instruments {
	i, _ := ctx.Value(instrumentsKey{}).(Instruments)
	return i
}

// limit applies CPULimit to the process pid.
func (i Instruments) limit(pid int) error {
	if i.CPULimit <= 0 {
		return nil
	}
	// Go programs ignore the SIGXCPU of the soft limit. At the hard limit Linux sends SIGKILL.
	seconds := uint64((i.CPULimit + time.Second - 1) / time.Second)
	if err := unix.Prlimit(pid, unix.RLIMIT_CPU, &unix.Rlimit{Cur: seconds, Max: seconds}, nil); err != nil {
		return fmt.Errorf("limit the processor time to %d s: %w", seconds, err)
	}
	return nil
}
