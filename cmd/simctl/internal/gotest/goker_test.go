package gotest

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"

	"tribune/internal/progress"
	"tribune/sim/detrt/deadlock"
)

// BenchmarkBlockingBugs counts how many of the programs of GoKer that come with Go are reported within 100 seeds. Each
// has a real bug of a Go project, by which goroutines block forever.
func BenchmarkBlockingBugs(b *testing.B) {
	b.Chdir(gokerModule(b))
	o := options(100, ".")
	o.Verbose = true
	s, err := Load(b.Context(), o, progress.New(io.Discard))
	if err != nil {
		b.Fatal(err)
	}
	p := s.packages[0]
	if p.binary, err = s.build(p); err != nil {
		b.Fatal(err)
	}
	var idle, missed []string
	for b.Loop() {
		idle, missed = nil, nil
		for _, t := range p.tests {
			found, listed := false, false
			for i := 0; i < len(o.Seeds) && !found; i++ {
				run := s.run(b.Context(), p, t, o.Seeds[i])
				found = run.result.Waiting != ""
				for _, f := range run.result.Findings {
					found = found || f.Kind == deadlock.Lock || f.Kind == deadlock.Leak
					listed = listed || f.Kind == deadlock.Idle
				}
			}
			if !found && listed {
				idle = append(idle, t.name)
			} else if !found {
				missed = append(missed, t.name)
			}
		}
	}
	b.Logf("%s: only with -v: %v; missed: %v", runtime.Version(), idle, missed)
	b.ReportMetric(float64(len(p.tests)), "programs")
	b.ReportMetric(float64(len(p.tests)-len(idle)-len(missed)), "found")
	b.ReportMetric(float64(len(p.tests)-len(missed)), "found-with-v")
}

// gokerModule returns a temporary module with a test for each program. The programs lose their own detection of leaks,
// and the loops that repeat them to provoke the bug.
func gokerModule(b *testing.B) string {
	goroot, err := goCommand(b.Context(), "env", "GOROOT")
	if err != nil {
		b.Fatal(err)
	}
	from := filepath.Join(strings.TrimSpace(string(goroot)), "src/runtime/testdata/testgoroutineleakprofile/goker")
	names, _ := filepath.Glob(filepath.Join(from, "*.go")) // the pattern is valid
	if len(names) == 0 {
		b.Skipf("%s has no programs", from)
	}
	registration := regexp.MustCompile(`register\("(\w+)", (\w+)\)`)
	repetition := regexp.MustCompile(`(?s)(pprof\.Lookup.*?\n\tfor i := 0; i < )\d\d+`)
	files := map[string]string{"go.mod": "module goker\n\ngo 1.26\n", "main_test.go": "package main\n\nimport \"testing\"\n"}
	for _, name := range names {
		source, err := os.ReadFile(name)
		if err != nil {
			b.Fatal(err)
		}
		text := repetition.ReplaceAllString(string(source), "${1}1")
		files[filepath.Base(name)] = strings.ReplaceAll(text, "prof.WriteTo(os.Stdout, 2)", "_, _ = prof, os.Stdout")
		for _, m := range registration.FindAllStringSubmatch(text, -1) {
			files["main_test.go"] += fmt.Sprintf("func Test%s(*testing.T) { %s() }\n", m[1], m[2])
		}
	}
	dir := b.TempDir()
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o666); err != nil {
			b.Fatal(err)
		}
	}
	return dir
}
