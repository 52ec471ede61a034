package report

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"tribune/page"
	"tribune/scenarios/verdict"
)

// The files of a report.
const (
	PageFile    = "report.html"
	TextFile    = "report.txt"
	OrderFile   = "order.json" // the run's inputs (Made), for a replay
	ResultFile  = "result.json"
	TraceFile   = "trace.bin"
	PictureFile = page.PictureFile // porcupine's visualization, only if it is too large for the page
	DeathFile   = "died.txt"       // the error and stderr of the process, only if it ended without a result
	TurnsFile   = "turns.json"     // the interleavings that the run covered (sim.Turns); large
)

// files lists the names of all files of a report.
var files = [...]string{PageFile, TextFile, OrderFile, ResultFile, TraceFile, PictureFile, DeathFile, TurnsFile}

// Folder returns the directory of a report if name is one of the report's files. Other names are returned
// unchanged.
func Folder(name string) string {
	if slices.Contains(files[:], filepath.Base(name)) {
		return filepath.Dir(name)
	}
	return name
}

// NoReport returns the error for a directory that is not a report, since it lacks a file. The error names the
// reports in its subdirectories.
func NoReport(dir, name string) error {
	reports, _ := fs.Glob(os.DirFS(filepath.Clean(dir)), "*/"+OrderFile) // an error only omits the hint
	if len(reports) == 0 {
		return fmt.Errorf("%s is not the directory of a report: it has no %s", dir, name)
	}
	for i := range reports {
		reports[i] = filepath.Join(dir, filepath.Dir(reports[i]))
	}
	return fmt.Errorf("%s is not the directory of a report; use one of the reports in it: %s",
		dir, strings.Join(reports, " "))
}

// ErrOtherVersion means that a file of a report cannot be decoded, presumably because another version of this program
// wrote it.
var ErrOtherVersion = errors.New("it is corrupt or was made by another version of this program")

// Read returns the inputs and the result of a report's run. The result lacks Picture, and the Pairs and Windows of
// Figures.Turns. If the report has a DeathFile, the result was reconstructed from the trace, and has no fingerprint.
func Read(dir string) (Made, verdict.Result, error) {
	var m Made
	var r verdict.Result
	for _, file := range []struct {
		name   string
		into   any
		strict bool // unknown fields are errors
	}{
		{OrderFile, &m, true},   // a replay that ignored an input would be another run
		{ResultFile, &r, false}, // other releases have further figures
	} {
		b, err := os.ReadFile(filepath.Join(dir, file.name))
		if errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) {
			return m, r, NoReport(dir, file.name)
		}
		if err != nil {
			return m, r, err
		}
		decoder := json.NewDecoder(bytes.NewReader(b))
		if file.strict {
			decoder.DisallowUnknownFields()
		}
		if err := decoder.Decode(file.into); err != nil {
			return m, r, fmt.Errorf("%s: %w: %w", filepath.Join(dir, file.name), ErrOtherVersion, err)
		}
	}
	return m, r, nil
}
