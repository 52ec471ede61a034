package check_test

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"
	"time"

	"tribune/impl/api"
)

func TestCheckThatNeverPassesIsLogged(t *testing.T) {
	for _, tt := range []struct {
		check api.CheckDefinition
		line  string
		count int
	}{
		{api.CheckDefinition{TCP: "10.0.0.2:1", Interval: time.Second}, `"Check is now critical" check=c`, 2},
		{api.CheckDefinition{TTL: time.Second}, `"Check missed TTL, is now critical" check=c`, 1},
	} {
		inWorld(t, func(w *world) {
			var log bytes.Buffer
			w.config.Logger = slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelWarn}))
			k := w.start(tt.check)
			time.Sleep(90 * time.Second)
			k.Stop()
			if n := strings.Count(log.String(), tt.line); n != tt.count {
				t.Errorf("log lines with %s in 90 s = %d, want %d:\n%s", tt.line, n, tt.count, &log)
			}
		})
	}
}
