package harness

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestInterruptedCaseIsSavedOnlyIfSuspect(t *testing.T) {
	for name, c := range map[string]struct {
		took      time.Duration
		cause     error
		wantFiles int
	}{
		"canceled":           {100 * time.Millisecond, context.Canceled, 0},
		"time budget":        {100 * time.Millisecond, context.DeadlineExceeded, 0},
		"outlier":            {10 * time.Second, context.DeadlineExceeded, 1},
		"timeout of go test": {100 * time.Millisecond, testTimeoutError{}, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			dir := t.TempDir()
			ctx, cancel := context.WithCancelCause(t.Context())
			ctx, slow := watchSlowCases(ctx, "s", Search{Folder: dir})
			defer slow.Stop()
			end := trackRun(ctx, Case{System: "s", Seed: 7})
			time.Sleep(c.took)
			cancel(c.cause)
			end()
			err := slow.endError(ctx)
			files, _ := filepath.Glob(filepath.Join(dir, "*")) // the pattern is valid
			if err == nil || !strings.Contains(err.Error(), "seed 7") || len(files) != c.wantFiles {
				t.Errorf("%s: endError() = %v, and saved %q; want seed 7 and %d files", name, err, files, c.wantFiles)
			}
		})
	}
}

func TestSlowCaseIsReportedOnStandardError(t *testing.T) {
	file, err := os.Create(filepath.Join(t.TempDir(), "stderr"))
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	stderr := os.Stderr
	os.Stderr = file
	defer func() { os.Stderr = stderr }()
	synctest.Test(t, func(t *testing.T) {
		ctx, slow := watchSlowCases(t.Context(), "s", Search{Logf: t.Errorf}) // with -v, the log would repeat it
		defer slow.Stop()
		defer trackRun(ctx, Case{System: "s", Seed: 7})()
		time.Sleep(90 * time.Second)
	})
	got, err := os.ReadFile(file.Name())
	if err != nil || strings.Count(string(got), "seed 7 has run for 1m0s") != 1 {
		t.Errorf("standard error = %q, %v; want one warning about seed 7", got, err)
	}
}
