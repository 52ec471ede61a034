package harness

import (
	"context"
	"flag"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"
)

// processStart returns the time of its first call in this process, which Systems.Main makes at startup. The time is
// stored in the environment, so that it survives the exec of the test binary with the deterministic runtime.
func processStart() time.Time {
	const variable = "TRIBUNE_TEST_BEGAN"
	pid := strconv.Itoa(os.Getpid())
	storedPID, timestamp, _ := strings.Cut(os.Getenv(variable), " ")
	if t, err := time.Parse(time.RFC3339Nano, timestamp); err == nil && storedPID == pid {
		return t
	}
	now := time.Now()
	_ = os.Setenv(variable, pid+" "+now.Format(time.RFC3339Nano)) // a failure only delays the deadline
	return now
}

// testTimeoutError is the cause with which a context of withTestDeadline expires.
type testTimeoutError struct{ timeout time.Duration }

func (e testTimeoutError) Error() string {
	return fmt.Sprintf("the search is about to exceed the -timeout of go test (%v): raise that, or give the search a time "+
		"in place of a number of cases, with Search.Time or -%s", e.timeout, timeFlag)
}

func (testTimeoutError) Unwrap() error { return context.DeadlineExceeded }

// durationFlag returns the value of a flag, or 0 if the program has no such flag.
func durationFlag(name string) time.Duration {
	f := flag.Lookup(name)
	if f == nil {
		return 0
	}
	d, _ := time.ParseDuration(f.Value.String()) // the flag has parsed it
	return d
}

// testDeadline returns a time shortly before the -timeout of go test, and that timeout, which is not positive if there is none.
func testDeadline() (deadline time.Time, timeout time.Duration) {
	timeout = durationFlag("test.timeout")
	margin := min(timeout/10, 30*time.Second)
	return processStart().Add(timeout - margin), timeout
}

// withTestDeadline returns a context that expires at testDeadline, if there is one.
func withTestDeadline(ctx context.Context) (context.Context, context.CancelFunc) {
	deadline, timeout := testDeadline()
	if timeout <= 0 {
		return context.WithCancel(ctx)
	}
	return context.WithDeadlineCause(ctx, deadline, testTimeoutError{timeout})
}

// checkTimeLeft returns an error if a search with the given Search.Time cannot end before testDeadline.
func checkTimeLeft(searchTime time.Duration) error {
	deadline, timeout := testDeadline()
	if timeout > 0 && searchTime > 0 && searchTime > time.Until(deadline) {
		return fmt.Errorf("a search of %v would exceed the -timeout of go test (%v): add -timeout 0", searchTime, timeout)
	}
	return nil
}

// withTimeFlag applies -harness.time.
func (o Search) withTimeFlag() Search {
	searchTime := durationFlag(timeFlag)
	if searchTime == 0 {
		return o
	}
	// The clock chooses one of a million blocks of cases. The patched runtime may give each process the same random numbers.
	const block = 1000
	microsecond := uint64(time.Now().Nanosecond() / 1000)
	o.Time = searchTime
	o.First = (1+microsecond)*block + 1
	o.Last = 0
	return o
}
