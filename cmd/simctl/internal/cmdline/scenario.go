package cmdline

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"tribune/internal/userfile"
	"tribune/scenarios"
	"tribune/scenarios/plan/format"
	"tribune/scenarios/spec"
	"tribune/sim/casefile"
	"tribune/sim/nemesis"
)

const (
	ScenarioDir = "scenarios" // the directory in which scenarios are found by name
	ScenarioExt = ".yaml"
	builtInDir  = "builtin" // below a directory of scenarios; it has a folder for each topic
)

// ReadScenario finds a scenario by path or by bare name, such as "storm", and returns its file name
// and contents. An existing file takes precedence over a shipped scenario. DIR/NAME.yaml also finds
// DIR/builtin/TOPIC/NAME.yaml.
func ReadScenario(name string) (file string, text []byte, err error) {
	dir, base := filepath.Split(name)
	byName := dir == "" || filepath.Clean(dir) == ScenarioDir
	folders := scenarioFolders(dir)
	if byName {
		if filepath.Ext(base) == "" {
			base += ScenarioExt
		}
		folders = append(folders, scenarioFolders(ScenarioDir)...)
	}
	paths := []string{name}
	for _, folder := range folders {
		paths = append(paths, filepath.Join(folder, base))
	}
	for _, file := range paths {
		if text, err := userfile.ReadFile(file); !missing(file, err) {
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
	for _, known := range NamedScenarios() {
		names = append(names, filepath.Base(known))
	}
	wanted := strings.TrimSuffix(filepath.Base(name), filepath.Ext(name)) + ScenarioExt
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

// scenarioFolders returns the folders that make up a directory of scenarios: dir itself, and then the folder of each
// topic if it is laid out like the source tree. Its other folders are left out, since their YAML files need not be scenarios.
func scenarioFolders(dir string) []string {
	parent := filepath.Join(dir, builtInDir)
	if filepath.Base(dir) == builtInDir {
		parent = dir
	}
	folders := []string{dir}
	topics, _ := os.ReadDir(parent) // it need not exist
	for _, topic := range topics {
		if topic.IsDir() {
			folders = append(folders, filepath.Join(parent, topic.Name()))
		}
	}
	return folders
}

// ScenarioFiles lists the files of a directory of scenarios, sorted by their base names. Of several with one name,
// it has the one that ReadScenario finds.
func ScenarioFiles(dir string) ([]string, error) {
	var files []string
	for _, folder := range scenarioFolders(dir) {
		entries, err := os.ReadDir(folder)
		if err != nil {
			return nil, err
		}
		for _, entry := range entries {
			if filepath.Ext(entry.Name()) == ScenarioExt {
				files = append(files, filepath.Join(folder, entry.Name()))
			}
		}
	}
	byName := func(a, b string) int { return strings.Compare(filepath.Base(a), filepath.Base(b)) }
	slices.SortStableFunc(files, byName)
	return slices.CompactFunc(files, func(a, b string) bool { return byName(a, b) == 0 }), nil
}

// NamedScenarios lists the scenario files in ScenarioDir, and the shipped scenarios that no file there overrides.
func NamedScenarios() []string {
	files, _ := ScenarioFiles(ScenarioDir) // it need not exist
	for _, name := range format.BuiltInFiles() {
		if !slices.ContainsFunc(files, func(file string) bool { return filepath.Base(file) == name }) {
			files = append(files, name)
		}
	}
	return files
}

// Load reads scenarios, and replaces each name in files by the name of its file. A positive duration overrides the
// length of the fault phase. It is then an error if a file lists faults and all are LateFaults: the run would prove
// nothing. The settings apply to each file.
func Load(files []string, duration time.Duration, settings ...casefile.Setting) ([]*spec.Scenario, error) {
	var all []*spec.Scenario
	for i, name := range files {
		file, text, err := ReadScenario(name)
		if err != nil {
			return nil, fmt.Errorf("%w: %w", ErrInput, err)
		}
		files[i] = file
		s, err := format.ParseFor(file, text, settings, duration)
		if err != nil && len(settings) > 0 {
			err = fmt.Errorf("%w (with %s)", err, strings.Join(SetOptions(settings), " "))
		}
		if err != nil {
			return nil, fmt.Errorf("%w: %w", ErrInput, err)
		}
		if duration > 0 {
			if s.Storm && s.Focused() {
				return nil, fmt.Errorf("%w: %s: %w", ErrInput, file, OwnDuration(s.Focus))
			}
			if s.Storm && s.Focus == spec.FocusEach {
				s.Focus = spec.FocusBroad // the others choose their own duration
			}
			s.Duration.Duration = duration
			if err := nemesis.CheckBranches(s.Branches, duration); err != nil {
				return nil, fmt.Errorf("%w: %s: with -duration %v: %w", ErrInput, file, duration, err)
			}
			if late := LateFaults(*s); len(late) > 0 && len(late) == len(nemesis.AllFaults(s.Faults, s.Branches)) {
				return nil, fmt.Errorf("%w: %s: within %v none of its faults fires: %s; give a longer -duration",
					ErrInput, file, duration, DescribeFaults(late))
			}
		}
		all = append(all, s)
	}
	return all, nil
}

// OwnDuration returns the error for a storm that is given both a focus and the option -duration.
func OwnDuration(focus string) error {
	return fmt.Errorf("the focus %s chooses the duration; omit -duration, or use the focus %s", focus, spec.FocusBroad)
}

// LateFaults lists the faults that cannot fire, because they are due at or after the end of the fault phase. It lists
// none for a storm, which generates faults to fit the phase. It ignores branches, which may add faults or shorten
// the phase.
func LateFaults(s spec.Scenario) []spec.Fault {
	if s.Storm {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(s.Faults), func(f spec.Fault) bool {
		return f.At.Duration+f.After.Duration < s.Duration.Duration
	})
}

// DescribeFaults lists faults with their kind and time.
func DescribeFaults(faults []spec.Fault) string {
	var all []string
	for _, f := range faults {
		all = append(all, fmt.Sprintf("%s at %v", f.Kind, f.At.Duration+f.After.Duration))
	}
	return strings.Join(all, ", ")
}

// SeedOf returns the seed from the command line, from the file, or 1, in this order.
func SeedOf(s spec.Scenario, flagSeed uint64) uint64 {
	return cmp.Or(flagSeed, s.Seed, 1)
}
