package evaluate

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"

	"tribune/sim/launch"
)

// Journal keeps the measurements of finished runs in a file, so that an interrupted evaluation can be resumed and a
// report regenerated. The first line of the file is a journalHeader, and each other line an entry.
type Journal struct {
	file       *os.File
	otherBuild string // the build that recorded the runs, if it is not this one
	finished   map[runRequest]Series

	mu sync.Mutex // serializes writes
}

// journalHeader holds the properties that all runs of a journal share.
type journalHeader struct {
	Build string `json:"build"` // launch.Identity
	Quick bool   `json:"quick"`
}

// entry is a finished run.
type entry struct {
	Study string `json:"study"`
	Case  string `json:"case"`
	Seed  uint64 `json:"seed"`
	outcome
}

const (
	journalName    = "runs.jsonl"
	oldJournalName = "runs.old.jsonl"
)

// OpenJournal opens the journal in a report's directory. With resume it loads the runs that were finished earlier.
// Without it, a new journal begins, and an earlier one is renamed to runs.old.jsonl.
func OpenJournal(dir string, quick, resume bool) (*Journal, error) {
	build, err := launch.Identity("")
	if err != nil {
		return nil, fmt.Errorf("hashing this program's executable: %w", err)
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}
	name := filepath.Join(dir, journalName)
	header := journalHeader{build, quick}
	if !resume {
		if err := os.Rename(name, filepath.Join(dir, oldJournalName)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
	}
	text, err := os.ReadFile(name)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	text = text[:bytes.LastIndexByte(text, '\n')+1] // an interrupted write leaves a partial line
	j := &Journal{finished: map[runRequest]Series{}}
	if len(text) > 0 {
		if err := j.read(text, header); err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
	}
	if j.file, err = os.OpenFile(name, os.O_RDWR|os.O_CREATE, 0o644); err != nil {
		return nil, err
	}
	err = j.file.Truncate(int64(len(text)))
	if err == nil {
		_, err = j.file.Seek(int64(len(text)), 0)
	}
	if err == nil && len(text) == 0 {
		err = j.write(header)
	}
	if err != nil {
		return nil, errors.Join(err, j.Close())
	}
	return j, nil
}

// read reads the complete lines of a journal.
func (j *Journal) read(text []byte, want journalHeader) error {
	var header journalHeader
	for i, line := range bytes.Split(bytes.TrimSuffix(text, []byte("\n")), []byte("\n")) {
		var e entry
		var dst any = &e
		if i == 0 {
			dst = &header
		}
		if err := json.Unmarshal(line, dst); err != nil {
			return fmt.Errorf("line %d: %w; measure again without -continue", i+1, err)
		}
		if i > 0 {
			j.finished[runRequest{e.Study, e.Case, header.Quick, e.Seed}] = e.Series
		}
	}
	switch {
	case header.Quick && !want.Quick:
		return errors.New("these runs were recorded with -quick; add -quick, or choose another directory")
	case want.Quick && !header.Quick:
		return errors.New("these runs were recorded without -quick; leave it out, or choose another directory")
	case header.Build != want.Build:
		j.otherBuild = header.Build
	}
	return nil
}

// Len returns the number of finished runs that the journal had when it was opened.
func (j *Journal) Len() int { return len(j.finished) }

// add appends a finished run.
func (j *Journal) add(e entry) error {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.write(e)
}

func (j *Journal) write(line any) error {
	b, err := json.Marshal(line)
	if err == nil {
		_, err = j.file.Write(append(b, '\n'))
	}
	if err == nil {
		err = j.file.Sync()
	}
	if err != nil {
		return fmt.Errorf("writing the journal: %w", err)
	}
	return nil
}

// Close closes the file.
func (j *Journal) Close() error { return j.file.Close() }
