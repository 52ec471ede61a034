package evaluate_test

import (
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"tribune/evaluate"
	"tribune/evaluate/paper"
	"tribune/internal/testenv"
)

// TestLongResumeFromJournal resumes from a truncated journal and from that of another build. It also checks that a corrupt
// journal or one with another -quick setting is rejected, and that a new journal renames the old one.
func TestLongResumeFromJournal(t *testing.T) {
	testenv.Long(t)
	dir := t.TempDir()
	file := filepath.Join(dir, "runs.jsonl")
	study := evaluate.Studies()[0]
	cases := study.Cases
	study.Cases = func(quick bool) []evaluate.Case { return cases(quick)[len(cases(quick))-2:] }
	var got evaluate.Results
	study.Report = func(r *evaluate.Results) paper.Section {
		got = *r
		return paper.Section{}
	}
	measure := func(resume bool, seeds ...uint64) (finished int, err error) {
		t.Helper()
		j, err := evaluate.OpenJournal(dir, true, resume)
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = j.Close() }()
		_, err = evaluate.Run(t.Context(), []evaluate.Study{study}, evaluate.Options{Quick: true, Seeds: seeds, Journal: j})
		return j.Len(), err
	}

	if n, err := measure(false, 1, 2); n != 0 || err != nil {
		t.Fatalf("Run() in an empty directory: Journal.Len() = %d, error %v; want 0 and no error", n, err)
	}
	want, all := got, linesOf(t, file)
	if len(all) != 1+4+1 {
		t.Fatalf("lines of the journal = %q, want a header, four runs and nothing after the last newline", all)
	}
	replaceLines(t, file, append(all[:3:3], all[3][:20]))
	if n, err := measure(true, 1, 2); n != 2 || err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("Run() after resuming: Journal.Len() = %d, error %v, results %v; want 2, nil and %v", n, err, got, want)
	}
	if n, err := measure(true, 1, 2, 3); n != 4 || err != nil || len(linesOf(t, file)) != 1+6+1 {
		t.Errorf("Run() with one more seed: Journal.Len() = %d, error %v, journal %q; want 4, nil and 6 runs",
			n, err, linesOf(t, file))
	}

	changed := linesOf(t, file)
	changed[0] = `{"build":"earlier","quick":true}` + "\n"
	replaceLines(t, file, changed)
	if _, err := measure(true, 1, 2); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("Run() with another build's runs: error %v, results %v; want %v", err, got, want)
	}
	if _, err := measure(true, 1, 4); err == nil || !strings.Contains(err.Error(), "another build") ||
		!strings.Contains(err.Error(), "(2 missing)") {
		t.Errorf("Run() with missing runs of another build = %v, want an error that reports 2 missing runs", err)
	}
	if _, err := evaluate.OpenJournal(dir, false, true); err == nil || !strings.Contains(err.Error(), "-quick") {
		t.Errorf("OpenJournal() of quick runs without quick = %v, want an error that names -quick", err)
	}

	if n, err := measure(false, 1); n != 0 || err != nil || len(linesOf(t, file)) != 1+2+1 {
		t.Errorf("Run() without resume: Journal.Len() = %d, error %v, journal %q; want 0, nil and 2 runs",
			n, err, linesOf(t, file))
	}
	if old, err := os.ReadFile(filepath.Join(dir, "runs.old.jsonl")); err != nil || string(old) != strings.Join(changed, "") {
		t.Errorf("runs.old.jsonl = %q, %v; want %q", old, err, changed)
	}
	replaceLines(t, file, []string{linesOf(t, file)[0], "{\n", linesOf(t, file)[1]})
	if _, err := evaluate.OpenJournal(dir, true, true); err == nil || !strings.Contains(err.Error(), "line 2") {
		t.Errorf("OpenJournal() with a corrupt line = %v, want an error that names line 2", err)
	}
}

func linesOf(t *testing.T, file string) []string {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return strings.SplitAfter(string(text), "\n")
}

func replaceLines(t *testing.T, file string, lines []string) {
	t.Helper()
	if err := os.WriteFile(file, []byte(strings.Join(lines, "")), 0o644); err != nil {
		t.Fatal(err)
	}
}
