package watchdog

import (
	"context"

	"tribune/sim/explore"
)

// Watch returns a subject that tracks each run of s. Of the optional methods of s, it has only Supplements.
func (w *Watchdog[C]) Watch(s explore.Subject[C]) explore.Subject[C] { return watched[C]{s, w} }

type watched[C any] struct {
	explore.Subject[C]
	watchdog *Watchdog[C]
}

func (s watched[C]) Run(ctx context.Context, c C) (explore.Outcome, error) {
	defer s.watchdog.Track(ctx, c)()
	return s.Subject.Run(ctx, c)
}

// Supplements implements explore.Supplementer.
func (s watched[C]) Supplements(number uint64) []C {
	if supplementer, ok := s.Subject.(explore.Supplementer[C]); ok {
		return supplementer.Supplements(number)
	}
	return nil
}
