package launch

import (
	"context"
	"fmt"
	"os"
	"time"

	"golang.org/x/sys/unix"
)

// ProcessOptions configure the process of an instrumented binary, such as one with coverage counters. They travel in a
// context, like an httptrace.ClientTrace, since the layers between a command and Spawn have no use for them.
type ProcessOptions struct {
	// Env has additional environment variables, as KEY=value.
	Env []string
	// CPULimit is the processor time, rounded up to seconds, after which the process is killed; 0: none.
	CPULimit time.Duration
	// Exited is called by Child.Wait with the state of the ended process; it may be nil.
	Exited func(*os.ProcessState)
}

type processOptionsKey struct{}

// WithProcessOptions returns a context with which Spawn applies o to each child, instead of any options of ctx.
func WithProcessOptions(ctx context.Context, o ProcessOptions) context.Context {
	return context.WithValue(ctx, processOptionsKey{}, o)
}

func processOptionsOf(ctx context.Context) ProcessOptions {
	o, _ := ctx.Value(processOptionsKey{}).(ProcessOptions)
	return o
}

// applyCPULimit applies CPULimit to the process pid.
func (o ProcessOptions) applyCPULimit(pid int) error {
	if o.CPULimit <= 0 {
		return nil
	}
	// Go programs ignore the SIGXCPU of the soft limit. At the hard limit Linux sends SIGKILL.
	seconds := uint64((o.CPULimit + time.Second - 1) / time.Second)
	if err := unix.Prlimit(pid, unix.RLIMIT_CPU, &unix.Rlimit{Cur: seconds, Max: seconds}, nil); err != nil {
		return fmt.Errorf("limit the processor time to %d s: %w", seconds, err)
	}
	return nil
}
