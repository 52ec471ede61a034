package main

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync/atomic"

	"tribune/cmd/internal/campaignflags"
)

// report prints the status of a campaign and writes its files. Only the method latest is safe for concurrent use.
type report struct {
	dir, junit string
	out        *console
	written    map[string]bool // names of the findings' files that this process has written to dir
	status     atomic.Pointer[status]
}

// newReport creates the report's directory and returns a report. It checks that the HTML page and the JUnit file are
// writable, to detect a bad path before a long search.
func newReport(o campaignflags.Options, out *console) (*report, error) {
	if err := os.MkdirAll(o.Report, 0o755); err != nil {
		return nil, badInput("-report: %w", err)
	}
	if err := checkWritable(filepath.Join(o.Report, pageFile)); err != nil {
		return nil, badInput("-report: %w", err)
	}
	if o.JUnit != "" {
		if err := checkWritable(o.JUnit); err != nil {
			return nil, badInput("-junit: %w", err)
		}
	}
	return &report{dir: o.Report, junit: o.JUnit, out: out, written: map[string]bool{}}, nil
}

// checkWritable checks that a file can be opened for writing. If name did not exist, it removes the file again.
func checkWritable(name string) error {
	_, statErr := os.Lstat(name)
	f, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE, 0o644)
	if err != nil {
		return err
	}
	if err = f.Close(); statErr != nil {
		err = errors.Join(err, os.Remove(name))
	}
	return err
}

func (r *report) latest() status { return *r.status.Load() }

// update writes and prints the findings that are new to this process or newly shrunk, and shows the progress.
func (r *report) update(s status) error {
	r.status.Store(&s)
	for _, g := range s.Findings {
		known := r.written[g.FirstFile()]
		if r.written[g.File()] {
			continue
		}
		if err := r.write(g); err != nil {
			return err
		}
		if known {
			r.out.printf("  shrunk case %d: %s", g.Number, g.Replay(r.dir))
		} else {
			r.out.printf("FAILED case %d: %s: %s", g.Number, g.Cause, g.Replay(r.dir))
		}
	}
	r.out.progress(s.line)
	return nil
}

func (r *report) write(g group) error {
	for name, text := range g.files() {
		if err := os.WriteFile(filepath.Join(r.dir, name), []byte(text), 0o644); err != nil {
			return fmt.Errorf("write a finding: %w", err)
		}
		r.written[name] = true
	}
	return nil
}

// finish prints a summary and writes all files. It returns errFindings if the campaign has failed, and
// there is no other error.
func (r *report) finish(s status) error {
	r.out.printf("%s: %s", s.Name, s.summary())
	var errs []error
	for _, g := range s.Findings {
		errs = append(errs, r.write(g))
		r.out.printf("  %s: %s\n    %s", count(g.Cases, "case"), g.Cause, g.Replay(r.dir))
	}
	if len(s.Untested) > 0 {
		r.out.printf("FAILED %s: %s:", s.Name, s.UntestedHeading())
	}
	for _, g := range s.Untested {
		r.out.printf("  - %s", g)
	}
	var page bytes.Buffer
	file := filepath.Join(r.dir, pageFile)
	errs = append(errs, writePage(&page, s, false), os.WriteFile(file, page.Bytes(), 0o644))
	if r.junit != "" {
		errs = append(errs, writeJUnit(r.junit, s, r.dir))
	}
	if err := errors.Join(errs...); err != nil {
		return fmt.Errorf("write the results: %w", err)
	}
	r.out.printf("  report: %s", file)
	if len(s.Findings) > 0 || len(s.Untested) > 0 {
		return errFindings
	}
	return nil
}
