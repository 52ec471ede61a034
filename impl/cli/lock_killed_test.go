package cli_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"tribune/impl/system"
)

func TestLockFailsIfItHasKilledARollback(t *testing.T) {
	withLocalAgent(t, func(a *localAgent) {
		for _, c := range []struct {
			err  error
			want int
		}{
			{fmt.Errorf("%w; %w", system.ErrStillRunning, system.ErrKilled), 1},
			{system.ErrStillRunning, 0}, // a restarted service
		} {
			a.commands = func(ctx context.Context, _ system.Command) (int, error) {
				<-ctx.Done()
				return 0, c.err
			}
			const signalAfter = 20 * time.Second
			if status, _, _ := a.run("lock app x", signalAfter); status != c.want {
				a.Errorf("lock after the error %q = status %d, want %d", c.err, status, c.want)
			}
		}
	})
}
