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

// The result of release 0.12.0 has the figures Outages and Detection, which later releases lack.
func TestReportOfAnEarlierReleaseOpens(t *testing.T) {
	const (
		dir         = "testdata/0.12.0"
		fingerprint = "11b6831b7c57df4676d6b1e307758c386f184097cf31d751a5d170cea49515ef"
	)
	made, result, err := report.Read(dir)
	if err != nil {
		t.Fatalf("Read(%s) failed: %v", dir, err)
	}
	if s := made.Scenario; s.Name != "partition" || len(s.Faults) != 1 {
		t.Errorf("Read(%s) has the scenario %s with %d faults, want partition with 1", dir, s.Name, len(s.Faults))
	}
	if result.Fingerprint != fingerprint || result.Ops.OK != 15 {
		t.Errorf("Read(%s) has the fingerprint %s and %d successful operations, want %s and 15",
			dir, result.Fingerprint, result.Ops.OK, fingerprint)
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
