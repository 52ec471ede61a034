// Package coverage reads the coverage counters of runs.
//
// A binary that was built with launch.Options.Cover writes Go's coverage data when a run's process exits. A process
// that crashes or is killed writes no counters. A [Collector] merges any number of runs into a coverage profile;
// [Discard] drops their data. Without one of these, the binary prints a warning unless GOCOVERDIR is set. For a search,
// a [Timeline] reads the counters during a run.
package coverage

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"tribune/sim/launch"
)

// A Collector keeps the coverage data of runs in a temporary directory.
type Collector struct{ dir string }

// NewCollector returns a collector without data. The caller must close it.
func NewCollector() (*Collector, error) {
	dir, err := os.MkdirTemp("", "tribune-cover-*")
	if err != nil {
		return nil, fmt.Errorf("create a directory for coverage data: %w", err)
	}
	return &Collector{dir}, nil
}

// Close removes the data.
func (c *Collector) Close() error { return os.RemoveAll(c.dir) }

// Context returns a child of ctx. Runs that are started with it write their coverage data to c.
func (c *Collector) Context(ctx context.Context) context.Context {
	return launch.WithProcessOptions(ctx, launch.ProcessOptions{Env: []string{"GOCOVERDIR=" + c.dir}})
}

// counterFiles returns the paths of the counter files written so far.
func (c *Collector) counterFiles() ([]string, error) {
	entries, err := os.ReadDir(c.dir)
	var files []string
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), "covcounters.") {
			files = append(files, filepath.Join(c.dir, e.Name()))
		}
	}
	return files, err
}

// ErrNoData reports that no run has written counters.
var ErrNoData = errors.New("no run has written coverage counters")

// Profile returns the merged counters of the packages that match a pattern, in the format of go test -coverprofile.
// It needs the go command.
func (c *Collector) Profile(ctx context.Context, pattern string) ([]byte, error) {
	files, err := c.counterFiles()
	if err != nil {
		return nil, err
	}
	if len(files) == 0 {
		return nil, ErrNoData
	}
	profile := filepath.Join(c.dir, "profile")
	cmd := exec.CommandContext(ctx, "go", "tool", "covdata", "textfmt", "-i="+c.dir, "-pkg="+pattern, "-o="+profile)
	// Run in Tribune's source tree, whose go.mod selects the toolchain. If it is not found, use the working directory.
	cmd.Dir, _ = launch.Sources()
	if out, err := cmd.CombinedOutput(); err != nil {
		return nil, fmt.Errorf("go tool covdata: %w\n%s", err, out)
	}
	return os.ReadFile(profile)
}
