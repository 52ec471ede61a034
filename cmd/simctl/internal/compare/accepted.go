package compare

import (
	"errors"
	"fmt"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"tribune/internal/userfile"
	"tribune/scenarios/spec/measure"
	"tribune/sim/casefile"
)

// An AcceptedLoss is a worse result that was chosen on purpose.
type AcceptedLoss struct {
	// Files are patterns of path.Match, for the names of scenario files without their directory and extension, or for the
	// names that the output gives the scenarios, such as "leader-slow-link raft_multiplier=1".
	Files    []string `yaml:"files" example:"[site-*]"`
	Measures []string `yaml:"measures" takes:"word" example:"[read_latency]"`
	Reason   string   `yaml:"reason"`
}

// ReadAccepted reads a file with a list of accepted losses under the key losses.
func ReadAccepted(file string) ([]AcceptedLoss, error) {
	text, err := userfile.ReadFile(file)
	if err != nil {
		return nil, err
	}
	var content struct {
		Losses []AcceptedLoss `yaml:"losses"`
	}
	if _, err := casefile.Read(file, text, &content); err != nil {
		return nil, err
	}
	for i, loss := range content.Losses {
		if err := loss.check(); err != nil {
			return nil, fmt.Errorf("%s: losses[%d]: %w", file, i, err)
		}
	}
	return content.Losses, nil
}

func (l AcceptedLoss) check() error {
	if len(l.Files) == 0 || len(l.Measures) == 0 || strings.TrimSpace(l.Reason) == "" {
		return errors.New("give files, measures and a reason")
	}
	for _, pattern := range l.Files {
		if _, err := path.Match(pattern, ""); err != nil {
			return fmt.Errorf("files: %q: %w", pattern, err)
		}
	}
	var known []string
	for _, d := range measure.Table() {
		known = append(known, string(d.Name))
	}
	for _, name := range l.Measures {
		if !slices.Contains(known, name) {
			return fmt.Errorf("there is no measure %q%s", name, casefile.DidYouMean(name, known))
		}
	}
	return nil
}

func (l AcceptedLoss) covers(v Variant, m measure.Name) bool {
	extension := filepath.Ext(v.File)
	file := strings.TrimSuffix(filepath.Base(v.File), extension)
	matches := func(pattern string) bool { // check has seen the pattern
		matchesFile, _ := path.Match(strings.TrimSuffix(pattern, extension), file)
		matchesName, _ := path.Match(pattern, v.Name)
		return matchesFile || matchesName
	}
	return slices.Contains(l.Measures, string(m)) && slices.ContainsFunc(l.Files, matches)
}
