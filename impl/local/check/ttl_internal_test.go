package check

import (
	"context"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"tribune/impl/api"
)

// reportTimes is a Sink that receives the time of each result.
type reportTimes chan time.Time

func (r reportTimes) UpdateCheck(_, _, _ string) { r <- time.Now() }

// If a check's start is interrupted between starting its timer and setting its expiry, the timer fires too early. No virtual time
// passes between two statements, so the test moves the expiry itself.
func TestTTLExpiresAfterInterruptedStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const ttl, interruption = 10 * time.Second, time.Second
		started := time.Now()
		reports := make(reportTimes, 1)
		c := Config{Sink: reports, Logger: slog.New(slog.DiscardHandler)}
		check := c.newTTL(api.CheckDefinition{TTL: ttl})
		time.Sleep(interruption)
		check.expiry = time.Now().Add(ttl)

		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		defer cancel()
		check.run(ctx)
		if len(reports) == 0 {
			t.Fatalf("the check has not expired after an hour, want that after %v", ttl+interruption)
		}
		if got, want := (<-reports).Sub(started), ttl+interruption; got != want {
			t.Errorf("the check expired after %v, want %v", got, want)
		}
	})
}
