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

// processStart returns when this process began. It may have become another program since, the
// test binary with the deterministic runtime: then the environment knows, from the first call.
func processStart() time.Time {
	const variable = "TRIBUNE_TEST_BEGAN"
	pid := strconv.Itoa(os.Getpid())
	process, at, _ := strings.Cut(os.Getenv(variable), " ")
	if t, err := time.Parse(time.RFC3339Nano, at); err == nil && process == pid {
		return t
	}
	now := time.Now()
	_ = os.Setenv(variable, pid+" "+now.Format(time.RFC3339Nano)) // without it the deadline is later
	return now
}

// inTime ends a context before go test ends the test program because of its -timeout: a
// tenth of that time before, and at most half a minute.
func inTime(ctx context.Context) (context.Context, context.CancelFunc) {
	f := flag.Lookup("test.timeout")
	if f == nil { // not in a test program
		return context.WithCancel(ctx)
	}
	limit, err := time.ParseDuration(f.Value.String())
	if err != nil || limit == 0 {
		return context.WithCancel(ctx)
	}
	reserve := min(limit/10, 30*time.Second)
	up := fmt.Errorf("the search has used up the time that go test gives it (-timeout %v): %w", limit,
		context.DeadlineExceeded)
	return context.WithDeadlineCause(ctx, processStart().Add(limit-reserve), up)
}
