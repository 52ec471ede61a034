//go:build linux

// Command maketest is go test with the build of simctl: it compiles the tests with the deterministic runtime, and so
// reuses the packages that "simctl run" has compiled. Its arguments are those of go test. "make test" runs it.
package main

// Import only what simctl's launcher imports: the standard runtime needs a compilation of its own.
import (
	"context"
	"fmt"
	"os"
	"syscall"

	"tribune/internal/progress"
	"tribune/sim/launch"
)

func main() {
	err := execTests(os.Args[1:])
	fmt.Fprintln(os.Stderr, "maketest:", err)
	os.Exit(2)
}

// execTests replaces this process with go test. It returns only if that fails.
func execTests(args []string) error {
	// The scenarios need simctl anyway. Unlike go test, this build shows its progress.
	simctl := launch.Options{Package: "tribune/cmd/simctl", KeepFlags: true, Progress: progress.New(os.Stderr)}
	if _, err := launch.Build(simctl); err != nil {
		return err
	}
	cmd, err := launch.GoTest(context.Background(), args...)
	if err != nil {
		return err
	}
	if err := os.Chdir(cmd.Dir); err != nil {
		return err
	}
	fmt.Fprintln(os.Stderr, "testing; each package gets a line when it is done")
	return os.NewSyscallError("exec", syscall.Exec(cmd.Path, cmd.Args, cmd.Environ()))
}
