package watchdog

import (
	"context"

	"tribune/sim/explore"
)

// Watch returns a subject that tracks each run of s. The result is no explore.Brancher.
func (w *Watchdog[C]) Watch(s explore.Subject[C]) explore.Subject[C] { return watched[C]{s, w} }

type watched[C any] struct {
	explore.Subject[C]
	watchdog *Watchdog[C]
}

func (s watched[C]) Run(ctx context.Context, c C) (explore.Outcome, error) {
	defer s.watchdog.Track(ctx, c)()
	return s.Subject.Run(ctx, c)
}
