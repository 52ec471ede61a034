package report_test

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"tribune/scenarios/report"
)

func TestReportReplacesAnEarlierOne(t *testing.T) {
	crashed, recording := crashedRun(t)
	dir := writeReport(t, crashed, recording)
	r, events := tinyRun()
	if err := report.Write(dir, r, encodeTrace(t, events)); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(filepath.Join(dir, report.DeathFile)); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("Stat(%s) after a complete run = %v, want fs.ErrNotExist", report.DeathFile, err)
	}
}

func TestReportOfAnotherVersionIsRefused(t *testing.T) {
	r, events := tinyRun()
	dir := writeReport(t, r, encodeTrace(t, events).Bytes())
	name := filepath.Join(dir, report.OrderFile)
	text, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(name, bytes.Replace(text, []byte(`"Seed"`), []byte(`"UnknownField"`), 1), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, _, err := report.Read(dir); !errors.Is(err, report.ErrOtherVersion) || !strings.Contains(err.Error(), name) {
		t.Errorf("Read() = %v, want ErrOtherVersion naming %s", err, name)
	}
}

func TestNoReportNamesReportsInDirectoryWithBrackets(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "runs[1]")
	want := filepath.Join(dir, "partition-1")
	if err := os.MkdirAll(want, 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(want, report.OrderFile), nil, 0o644); err != nil {
		t.Fatal(err)
	}
	if err := report.NoReport(dir, report.TraceFile); !strings.HasSuffix(err.Error(), ": "+want) {
		t.Errorf("NoReport(%q) = %v, want an error that names %s", dir, err, want)
	}
}
