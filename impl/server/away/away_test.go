package away_test

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"tribune/impl/server/away"
)

func TestLastRun(t *testing.T) {
	log := slog.New(slog.DiscardHandler)
	for content, want := range map[string]int64{"": 0, `{"last_seen_unix":1734632000}`: 1734632000, `{"last_se`: 0, `{}`: 0} {
		dir := t.TempDir()
		if content != "" { // "" stands for a missing file
			if err := os.WriteFile(filepath.Join(dir, "server_metadata.json"), []byte(content), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		if got, err := away.LastRun(dir, log); err != nil || got.IsZero() != (want == 0) ||
			want != 0 && got.Unix() != want {
			t.Errorf("file content %q: LastRun() = %v, %v; want Unix time %d (0: the zero Time)",
				content, got, err, want)
		}
	}
}

func TestRunningServerRecordsItsTime(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		ctx, stop := context.WithCancel(t.Context())
		done := make(chan struct{})
		go func() {
			defer close(done)
			away.Record(ctx, dir, slog.New(slog.DiscardHandler))
		}()
		time.Sleep(100*time.Hour + time.Minute)
		stop()
		<-done
		last, err := away.LastRun(dir, slog.New(slog.DiscardHandler))
		if err != nil || time.Since(last) > time.Hour {
			t.Errorf("LastRun() = %v, %v; want a time within the last hour", last, err)
		}
	})
}
