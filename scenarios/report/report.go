package report

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"tribune/page"
	"tribune/sim/trace"
)

// Write creates a directory and writes a report into it. It removes an earlier report there. The trace is
// read from recording.
func Write(dir string, r Run, recording io.Reader) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	for _, name := range files {
		if err := os.Remove(filepath.Join(dir, name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	if err := writeTrace(filepath.Join(dir, TraceFile), recording, r.Died != nil); err != nil {
		return err
	}
	events, err := os.Open(filepath.Join(dir, TraceFile))
	if err != nil {
		return err
	}
	defer func() { _ = events.Close() }() // read-only
	if r.Died != nil {
		if r.Result, err = resultFromTrace(r, events); err != nil {
			return err
		}
	}
	if _, err := events.Seek(0, io.SeekStart); err != nil {
		return err
	}
	data, err := Build(r, dir, events)
	if err != nil {
		return err
	}
	var html bytes.Buffer
	if err := page.Write(&html, data); err != nil {
		return err
	}
	write := func(name string, text []byte) error { return os.WriteFile(filepath.Join(dir, name), text, 0o644) }
	inputs, err := json.MarshalIndent(r.Made, "", "\t")
	if err != nil {
		return err
	}
	stripped := r.Result
	stripped.Picture = ""
	stripped.Figures.Turns.Pairs = nil
	stripped.Figures.Turns.Windows = nil
	result, err := json.MarshalIndent(stripped, "", "\t")
	if err != nil {
		return err
	}
	turns, err := json.Marshal(r.Result.Figures.Turns)
	if err != nil {
		return err
	}
	errs := []error{
		write(TurnsFile, turns),
		write(OrderFile, inputs), write(ResultFile, result),
		write(TextFile, []byte(Text(r, data))), write(PageFile, html.Bytes()),
	}
	if r.Died != nil {
		errs = append(errs, write(DeathFile, []byte(r.Died.Cause()+"\n\n"+r.Died.Error()+"\n")))
	}
	if data.PictureFile != "" {
		errs = append(errs, write(PictureFile, []byte(r.Result.Picture)))
	}
	return errors.Join(errs...)
}

// writeTrace copies a trace. If torn is set, it copies only the complete events, since a crashed process may
// have written only part of the last one.
func writeTrace(file string, in io.Reader, torn bool) error {
	out, err := os.Create(file)
	if err != nil {
		return err
	}
	if torn {
		err = copyCompleteEvents(out, in)
	} else {
		_, err = io.Copy(out, in)
	}
	return errors.Join(err, out.Close())
}

func copyCompleteEvents(out io.Writer, in io.Reader) error {
	recording := trace.NewRecording(out, 0)
	r := trace.NewReader(in)
	for {
		e, err := r.Next()
		if err != nil {
			return recording.Flush()
		}
		recording.Record(e)
	}
}
