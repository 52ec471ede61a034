package cli

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"tribune/impl/cli/outfile"
	"tribune/impl/config"
)

// logFile writes to a file and to the console. When the file is too large or too old, it is
// rotated: the Unix time in nanoseconds is added to its name, and a new file is created (Consul
// documentation: Agent Configuration, log_file).
type logFile struct {
	settings config.LogFile
	target   outfile.Target // the current file
	stem     string         // its path without its extension; rotated files are stem-TIME.ext
	ext      string
	console  io.Writer

	mu     sync.Mutex
	file   *os.File // nil if reopening failed; the next write retries
	closed bool
	size   int
	begun  time.Time
}

// openLogFile opens a log file for appending. If s.Name ends with a slash, defaultName is appended to it.
func openLogFile(s config.LogFile, defaultName string, console io.Writer) (*logFile, error) {
	name := s.Name
	if strings.HasSuffix(filepath.ToSlash(name), "/") {
		name += defaultName
	}
	target, err := outfile.Resolve(name)
	if err != nil {
		return nil, err
	}
	name = target.Path
	if target.IsStream {
		s = config.LogFile{} // no rotation
	}
	ext := filepath.Ext(name)
	l := &logFile{settings: s, target: target, stem: strings.TrimSuffix(name, ext),
		ext: cmp.Or(ext, ".log"), console: console}
	if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
		return nil, err
	}
	if err := l.open(); err != nil {
		return nil, err
	}
	// An agent that restarts often must rotate too. A stream has no age.
	if info, err := os.Lstat(name); err == nil && info.Mode().IsRegular() && info.Size() > 0 {
		l.begun = cmp.Or(firstEntryTime(name), info.ModTime())
	}
	tidy := l.prune
	if l.needsRotation() {
		tidy = l.rotate
	}
	_ = tidy() // no reason to refuse the start; the next rotation tries again
	return l, nil
}

// firstEntryTime returns the time of the first entry of a log in text or JSON, or the zero time. Not every system
// records when a file was created.
func firstEntryTime(name string) time.Time {
	f, err := os.Open(name)
	if err != nil {
		return time.Time{}
	}
	defer f.Close()
	lines := bufio.NewScanner(f)
	lines.Scan()
	var entry struct {
		Time time.Time `json:"@timestamp"`
	}
	if json.Unmarshal(lines.Bytes(), &entry) != nil {
		word, _, _ := strings.Cut(lines.Text(), " ")
		entry.Time, _ = time.Parse(hclog.TimeFormat, word) // zero after an error
	}
	return entry.Time
}

func (l *logFile) open() error {
	f, err := l.target.Open(os.O_APPEND, 0o640)
	if err != nil {
		return err
	}
	info, err := f.Stat()
	if err != nil {
		return errors.Join(err, f.Close())
	}
	l.file = f
	l.size = int(info.Size())
	l.begun = time.Now()
	return nil
}

// Write implements io.Writer. The console receives everything, even if the file cannot be
// written.
func (l *logFile) Write(b []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	_, err := l.console.Write(b)
	if l.closed {
		return len(b), err
	}
	if l.needsRotation() {
		err = errors.Join(err, l.rotate())
	}
	if l.file != nil {
		n, writeErr := l.file.Write(b)
		l.size += n
		err = errors.Join(err, writeErr)
	}
	return len(b), err
}

func (l *logFile) needsRotation() bool {
	s := l.settings
	return l.file == nil || s.Bytes > 0 && l.size >= s.Bytes || s.Age > 0 && time.Since(l.begun) >= s.Age
}

// rotate starts a new file. If the old one cannot be renamed, it is reopened.
func (l *logFile) rotate() error {
	var errs []error
	if l.file != nil {
		// Not system.Rename, which would block all logging while a program on Windows follows the file.
		errs = append(errs, l.file.Close(),
			os.Rename(l.target.Path, fmt.Sprintf("%s-%d%s", l.stem, time.Now().UnixNano(), l.ext)))
	}
	l.file = nil
	return errors.Join(append(errs, l.open(), l.prune())...)
}

// minRotationTime is a Unix time in nanoseconds, in 1973. A file with a smaller number in its name, such as
// another agent's agent-2.log, is not a rotated file.
const minRotationTime int64 = 1e17

// prune removes all but the newest settings.Others rotated files. 0 keeps all; a negative value keeps none.
func (l *logFile) prune() error {
	keep := max(l.settings.Others, 0)
	if l.settings.Others == 0 {
		return nil
	}
	dir, prefix := filepath.Dir(l.target.Path), filepath.Base(l.stem+"-")
	entries, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	var times []int64
	for _, e := range entries {
		text, hasStem := strings.CutPrefix(strings.TrimSuffix(e.Name(), l.ext), prefix)
		n, err := strconv.ParseInt(text, 10, 64)
		if hasStem && err == nil && n >= minRotationTime && strings.HasSuffix(e.Name(), l.ext) {
			times = append(times, n)
		}
	}
	slices.Sort(times)
	var errs []error
	for _, n := range times[:max(len(times)-keep, 0)] {
		errs = append(errs, os.Remove(fmt.Sprintf("%s-%d%s", l.stem, n, l.ext)))
	}
	return errors.Join(errs...)
}

// Close closes the file; later writes go to the console only.
func (l *logFile) Close() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.closed = true
	if l.file == nil {
		return nil
	}
	return l.file.Close()
}
