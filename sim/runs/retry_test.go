package runs

import (
	"context"
	"errors"
	"testing"
)

func TestRetry(t *testing.T) {
	killed := errors.New("killed")
	crashed := errors.New("crashed")
	canceled, cancel := context.WithCancel(t.Context())
	cancel()
	for _, c := range []struct {
		ctx     context.Context
		errs    []error // of successive runs
		wantRun int
		wantErr error
	}{
		{t.Context(), []error{nil, crashed}, 1, nil},
		{t.Context(), []error{killed, nil}, 2, nil},
		{t.Context(), []error{killed, crashed, nil}, 2, crashed},
		{canceled, []error{killed, nil}, 1, killed},
	} {
		calls := 0
		got, err := Retry(c.ctx, func() (int, error) {
			calls++
			return calls, c.errs[calls-1]
		})
		if got != c.wantRun || !errors.Is(err, c.wantErr) {
			t.Errorf("Retry() of runs with the errors %v = run %d, %v; want run %d, %v", c.errs, got, err, c.wantRun, c.wantErr)
		}
	}
}
