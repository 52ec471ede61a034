// Package away records when a server last ran, in the same file and format as Consul. A server that
// returns after a long absence may have an outdated state, its address may belong to another server, and its
// cluster may have been rebuilt.
package away

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"tribune/impl/base/system"
)

const (
	fileName = "server_metadata.json"
	interval = time.Hour
)

// lastRun is the content of the file.
type lastRun struct {
	Unix int64 `json:"last_seen_unix"`
}

// LastRun returns the last time that [Record] wrote to a data directory; zero if that is unknown.
func LastRun(dir string, log *slog.Logger) (time.Time, error) {
	file := filepath.Join(dir, fileName)
	b, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		return time.Time{}, nil
	}
	if err != nil {
		return time.Time{}, err
	}
	var last lastRun
	if err := json.Unmarshal(b, &last); err != nil {
		log.Warn("could not read the last time at which this server ran", "file", file, "error", err)
		return time.Time{}, nil
	}
	if last.Unix == 0 {
		return time.Time{}, nil
	}
	return time.Unix(last.Unix, 0), nil
}

// IsRecent reports whether a result of [LastRun] fits a server that has stopped within the last minutes.
func IsRecent(last time.Time) bool {
	const downtime = 10 * time.Minute
	return time.Since(last) < interval+downtime
}

// Record writes the current time to the data directory at once and then every hour, until the context ends.
func Record(ctx context.Context, dir string, log *slog.Logger) {
	tick := time.NewTicker(interval)
	defer tick.Stop()
	for {
		b, err := json.Marshal(lastRun{time.Now().Unix()})
		if err == nil {
			err = system.ReplaceFile(filepath.Join(dir, fileName), b)
		}
		if err != nil {
			log.Warn("could not record the time at which this server ran", "error", err)
		}
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
	}
}
