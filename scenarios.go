package tribune

import (
	"embed"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"
)

//go:embed scenarios/*.yaml scenarios/builtin/*/*.yaml
var scenarios embed.FS

const (
	scenariosDir = "scenarios"
	topicsDir    = "scenarios/builtin"
)

// Scenarios returns the built-in scenario files as one flat directory, so that a file's topic is no part of its name.
// They are embedded here because storms vary them, and the package in their directory depends on the generator of storms.
func Scenarios() fs.FS { return flatScenarios{} }

// flatScenarios searches the folders on each call. It keeps no map of them, since runs call it, and a map would draw
// on their random numbers.
type flatScenarios struct{}

func (flatScenarios) Open(name string) (fs.File, error) {
	if name == "." {
		dir, err := scenarios.Open(scenariosDir)
		if err != nil {
			return nil, err
		}
		return &listing{File: dir, unread: scenarioEntries()}, nil
	}
	if isFileName := path.Base(name) == name && path.Ext(name) == ".yaml"; isFileName {
		for _, dir := range scenarioDirs() {
			if file, err := scenarios.Open(path.Join(dir, name)); err == nil {
				return file, nil
			}
		}
	}
	return nil, &fs.PathError{Op: "open", Path: name, Err: fs.ErrNotExist}
}

// scenarioDirs returns the folders that have scenario files.
func scenarioDirs() []string {
	dirs := []string{scenariosDir}
	topics, _ := scenarios.ReadDir(topicsDir) // it is embedded
	for _, topic := range topics {
		dirs = append(dirs, path.Join(topicsDir, topic.Name()))
	}
	return dirs
}

// scenarioEntries returns the files of all those folders, sorted by name.
func scenarioEntries() []fs.DirEntry {
	var all []fs.DirEntry
	for _, dir := range scenarioDirs() {
		entries, _ := scenarios.ReadDir(dir) // it is embedded
		all = append(all, entries...)
	}
	all = slices.DeleteFunc(all, fs.DirEntry.IsDir)
	slices.SortFunc(all, func(a, b fs.DirEntry) int { return strings.Compare(a.Name(), b.Name()) })
	return all
}

// A listing is the open directory of flatScenarios.
type listing struct {
	fs.File
	unread []fs.DirEntry
}

func (l *listing) ReadDir(n int) ([]fs.DirEntry, error) {
	if n > 0 && len(l.unread) == 0 {
		return nil, io.EOF
	}
	if n <= 0 || n > len(l.unread) {
		n = len(l.unread)
	}
	entries := l.unread[:n:n]
	l.unread = l.unread[n:]
	return entries, nil
}
