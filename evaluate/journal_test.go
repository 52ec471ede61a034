package evaluate_test

import (
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"tribune/evaluate"
	"tribune/evaluate/paper"
)

// TestContinue interrupts an evaluation in the middle of a line and continues it.
func TestContinue(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "runs.jsonl")
	study := evaluate.Studies()[0]
	cases := study.Cases
	study.Cases = func(quick bool) []evaluate.Case { return cases(quick)[len(cases(quick))-2:] }
	var found evaluate.Results
	study.Report = func(r *evaluate.Results) paper.Section {
		found = *r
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
		t.Fatalf("%d finished runs in an empty folder, %v", n, err)
	}
	want, all := found, linesOf(t, file)
	if len(all) != 1+4+1 {
		t.Fatalf("lines of the journal = %q, want a head, four runs and the end", all)
	}
	replaceLines(t, file, append(all[:3:3], all[3][:20]))
	if n, err := measure(true, 1, 2); n != 2 || err != nil || !reflect.DeepEqual(found, want) {
		t.Errorf("continued with %d runs, %v: %v, want %v", n, err, found, want)
	}
	if n, err := measure(true, 1, 2, 3); n != 4 || err != nil || len(linesOf(t, file)) != 1+6+1 {
		t.Errorf("one more seed: %d runs were finished, %v; now there are %q", n, err, linesOf(t, file))
	}

	changed := linesOf(t, file)
	changed[0] = `{"build":"earlier","quick":true}` + "\n"
	replaceLines(t, file, changed)
	if _, err := measure(true, 1, 2); err != nil || !reflect.DeepEqual(found, want) {
		t.Errorf("a report from another build's runs: %v, %v", err, found)
	}
	if _, err := measure(true, 1, 4); err == nil || !strings.Contains(err.Error(), "another build") ||
		!strings.Contains(err.Error(), "2 are missing") {
		t.Errorf("missing runs of another build: %v", err)
	}
	if _, err := evaluate.OpenJournal(dir, false, true); err == nil || !strings.Contains(err.Error(), "-quick") {
		t.Errorf("continued quick runs without -quick: %v", err)
	}

	if n, err := measure(false, 1); n != 0 || err != nil || len(linesOf(t, file)) != 1+2+1 {
		t.Errorf("new measurements: %d finished runs, %v, now %q", n, err, linesOf(t, file))
	}
	if old, err := os.ReadFile(filepath.Join(dir, "runs.old.jsonl")); err != nil || string(old) != strings.Join(changed, "") {
		t.Errorf("the earlier runs are %q, %v", old, err)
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
