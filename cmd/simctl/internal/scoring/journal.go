package scoring

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"

	"tribune/sim/detrt/packages"
)

// A Journal keeps trials in a file, as lines of JSON, so that an interrupted measurement can be resumed.
type Journal struct {
	mu     sync.Mutex // guards trials and writes to file
	file   *os.File
	trials map[key]Trial
}

// key identifies a trial within the journal of one version of the sources.
type key struct {
	Run    string // the scenario's name, the seed, and a hash of the runner.Order; or the test and its binary
	Mutant string `json:",omitempty"`
}

// entry is a line of a journal.
type entry struct {
	key
	Trial
}

func keyOf(r Run, mutant string) (key, error) {
	if r.Test != nil { // the binary's path depends on its content, and so on the tests and on the mutants in it
		return key{r.Test.Name + " " + r.Test.Binary, mutant}, nil
	}
	order, err := json.Marshal(r.Order)
	sum := sha256.Sum256(order)
	return key{fmt.Sprintf("%s %d %x", r.Order.Scenario.Name, r.Order.Seed, sum[:8]), mutant}, err
}

// OpenJournal opens or creates the journal in dir for Tribune's sources and a list of packages to mutate. The file
// is named by a hash of both, so a change to the list or to the code of a run starts a new journal.
func OpenJournal(dir string, sources fs.FS, mutated []string) (*Journal, error) {
	version, err := versionOf(sources, mutated)
	if err != nil {
		return nil, fmt.Errorf("read the sources: %w", err)
	}
	if err := os.MkdirAll(dir, 0o777); err != nil {
		return nil, err
	}
	file, err := os.OpenFile(filepath.Join(dir, version+".jsonl"), os.O_RDWR|os.O_CREATE|os.O_APPEND, 0o666)
	if err != nil {
		return nil, err
	}
	j := &Journal{file: file, trials: map[key]Trial{}}
	if err := j.read(); err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return j, nil
}

// read reads all lines. It skips a line that a crash has truncated; the run of that line is then repeated.
func (j *Journal) read() error {
	text, err := io.ReadAll(j.file)
	if err != nil {
		return err
	}
	for line := range bytes.Lines(text) {
		var e entry
		if json.Unmarshal(line, &e) == nil {
			j.trials[e.key] = e.Trial
		}
	}
	if len(text) > 0 && text[len(text)-1] != '\n' {
		_, err = j.file.WriteString("\n")
	}
	return err
}

// Name returns the name of the file.
func (j *Journal) Name() string { return j.file.Name() }

// Close closes the file.
func (j *Journal) Close() error { return j.file.Close() }

func (j *Journal) get(k key) (Trial, bool) {
	j.mu.Lock()
	defer j.mu.Unlock()
	t, ok := j.trials[k]
	return t, ok
}

func (j *Journal) put(k key, t Trial) error {
	line, err := json.Marshal(entry{k, t})
	if err != nil {
		return err
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	j.trials[k] = t
	_, err = j.file.Write(append(line, '\n'))
	return err
}

// versionOf returns a hash of the Go version, the mutated packages, and the sources of the agent and the simulator, without
// tests, Markdown, scenario files and scenarios/mutants. The binary's hash would change too often: it embeds the
// scenarios, the recorded score and the list of equivalent mutants.
func versionOf(sources fs.FS, mutated []string) (string, error) {
	h := sha256.New()
	fmt.Fprintln(h, runtime.Version(), mutated)
	for _, root := range packages.Sources() {
		err := fs.WalkDir(sources, root, func(name string, d fs.DirEntry, err error) error {
			switch {
			case err != nil:
				return err
			case d.IsDir() && (d.Name() == "testdata" || name == "scenarios/mutants"):
				return fs.SkipDir
			case !d.Type().IsRegular() || strings.HasPrefix(d.Name(), ".") || strings.HasSuffix(name, "_test.go") ||
				slices.Contains([]string{".yaml", ".md"}, path.Ext(name)):
				return nil
			}
			text, err := fs.ReadFile(sources, name)
			fmt.Fprintf(h, "%s %d\n%s", name, len(text), text)
			return err
		})
		if err != nil {
			return "", err
		}
	}
	return fmt.Sprintf("%x", h.Sum(nil)[:8]), nil
}
