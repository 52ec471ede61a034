package commands

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"tribune/scenarios"
	"tribune/sim/casefile"
)

const (
	scenarioDir = "scenarios" // the directory in which scenarios are found by name
	scenarioExt = ".yaml"
)

// readScenario finds a scenario by path or by bare name, such as "storm", and returns its file name
// and contents. An existing file takes precedence over a shipped scenario.
func readScenario(name string) (file string, text []byte, err error) {
	dir, base := filepath.Split(name)
	byName := dir == "" || filepath.Clean(dir) == scenarioDir
	paths := []string{name}
	if byName {
		if filepath.Ext(base) == "" {
			base += scenarioExt
		}
		paths = append(paths, filepath.Join(dir, base), filepath.Join(scenarioDir, base))
	}
	for _, file := range paths {
		if text, err := os.ReadFile(file); !missing(file, err) {
			return file, text, err
		}
	}
	if byName {
		if text, err := fs.ReadFile(scenarios.Shipped(), base); err == nil {
			return base, text, nil
		}
	}
	if info, err := os.Stat(name); err == nil && info.IsDir() {
		return "", nil, fmt.Errorf("%s is a directory, not a scenario; simctl replay replays a report",
			name)
	}
	var names []string
	for _, known := range namedScenarios() {
		names = append(names, filepath.Base(known))
	}
	wanted := strings.TrimSuffix(filepath.Base(name), filepath.Ext(name)) + scenarioExt
	return "", nil, fmt.Errorf("there is no file %s, and no scenario of that name%s", name,
		casefile.DidYouMean(wanted, names))
}

// missing reports whether reading a file failed because it does not exist, or is a directory.
func missing(file string, err error) bool {
	if err == nil {
		return false
	}
	info, serr := os.Stat(file)
	return errors.Is(err, fs.ErrNotExist) || serr == nil && info.IsDir()
}

// namedScenarios lists the scenario files in scenarioDir, and the shipped scenarios that no file there overrides.
func namedScenarios() []string {
	files, _ := filepath.Glob(filepath.Join(scenarioDir, "*"+scenarioExt)) // the pattern is well formed
	shipped, _ := fs.Glob(scenarios.Shipped(), "*"+scenarioExt)
	for _, name := range shipped {
		if !slices.Contains(files, filepath.Join(scenarioDir, name)) {
			files = append(files, name)
		}
	}
	return files
}
