package launch

import (
	"fmt"
	"os"
	"runtime/debug"
	"slices"
	"strings"
	"syscall"
	"time"

	"tribune/internal/progress"
	"tribune/sim/detrt"
)

// Ensure does nothing if this binary was built with the overlay. Otherwise it builds pkg (an import
// path; with test, its test binary) with the overlay and the same build flags, and replaces the process
// with that binary, with the same arguments, environment and working directory. If that fails it
// prints the error and exits with status 2, or with 130 after SIGINT, SIGTERM or SIGHUP. The main packages
// named by programs are linked into the binary (see sim.Main.Package). If there are any, Ensure drops the argument
// -test.testlogfile, so that go test does not cache the result. A test that GoTest has built has the overlay but no
// programs, so Ensure rebuilds it if it names any.
func Ensure(pkg string, test bool, programs ...string) {
	lacksPrograms := len(programs) > 0 && os.Getenv(goTestVar) != ""
	if detrt.Enabled() && !lacksPrograms {
		return
	}
	_ = os.Unsetenv(goTestVar) // cannot fail on Linux
	binary, sig, err := buildUntilSignal(Options{Package: pkg, Test: test, Programs: programs,
		Progress: progress.New(os.Stderr)}, testTimeout(os.Args))
	if sig != nil {
		fmt.Fprintln(os.Stderr, "interrupted")
		os.Exit(130)
	}
	if err == nil {
		args := os.Args
		if len(programs) > 0 {
			args = withoutTestLog(args)
		}
		err = syscall.Exec(binary, args, os.Environ())
	}
	fmt.Fprintf(os.Stderr, "%s: %v\n", os.Args[0], err)
	os.Exit(2)
}

// withoutTestLog returns the arguments of a test binary without the log file that go test needs to cache a result.
// The go command does not track linked programs, and would report a pass again after one of them has changed.
func withoutTestLog(args []string) []string {
	return slices.DeleteFunc(slices.Clone(args), func(arg string) bool {
		return strings.HasPrefix(arg, "-test.testlogfile=")
	})
}

// TestPackage returns the import path of the package that this test binary tests; "" if it is not known.
func TestPackage() string {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return ""
	}
	return strings.TrimSuffix(info.Path, ".test")
}

// testTimeout returns the -timeout of go test, or 0. It reads args, since the flags are not parsed yet
// when TestMain starts.
func testTimeout(args []string) time.Duration {
	for _, arg := range args {
		if text, ok := strings.CutPrefix(arg, "-test.timeout="); ok {
			timeout, _ := time.ParseDuration(text) // flag.Parse reports an invalid value later
			return timeout
		}
	}
	return 0
}
