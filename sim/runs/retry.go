package runs

import "context"

// Retry calls run, and once more if that returns an error before ctx has ended. It is for callers that would blame the
// case for a run without a result. Runs are deterministic, so a crash repeats, whereas a kill by the machine, as for lack
// of memory, usually does not.
func Retry[Result any](ctx context.Context, run func() (Result, error)) (Result, error) {
	result, err := run()
	if err == nil || ctx.Err() != nil {
		return result, err
	}
	return run()
}
