package gotest

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"tribune/internal/testenv"
)

func TestLongBubbles(t *testing.T) {
	testenv.Long(t)
	t.Chdir("testdata/recent")
	text, _ := report(t, options(30, "./bubbles"))
	wantMatches(t, text,
		`TestWrongDeadlock: all 30 seeds\n +panic: deadlock: all goroutines in bubble are blocked\n`,
		`\ngoroutine \d+ \[chan receive \(durable\), synctest bubble 1\]:\nrecent/bubbles.TestWrongDeadlock`,
		`TestWrongLeak: all 30 seeds\n +panic: deadlock: main bubble goroutine has exited`,
		`TestWrongChannel: all 30 seeds\n +fatal error: close of synctest channel from outside bubble`,
		`hangs .*\n(.*\n)*? +as in go test, a synctest bubble's clock stands still`,
		`TestFlakyUpdate: \d+ of 30 seeds`, `: 2 passed, 6 failed\n$`)
	if n := strings.Count(text, bubbleRule); n != 1 {
		t.Errorf("the output has the rule for bubbles %d times, want it only for TestWrongSleepUnderLock", n)
	}
	if strings.Contains(text, root) {
		t.Errorf("the output is\n%s\nwant no frames of the simulator", text)
	}
}

func TestLongProject(t *testing.T) {
	testenv.Long(t)
	t.Chdir("testdata/recent")
	built := load(t, options(1, "./project"))
	binary, err := built.build(built.packages[0])
	if err != nil {
		t.Fatal(err)
	}
	plain := func(*Options) {}
	lenient := func(o *Options) { o.Strict = false }
	verbose := func(o *Options) { o.Verbose = true }
	asJSON := func(o *Options) { o.JSON = true }
	teardown := func(o *Options) { o.Args = []string{"-teardown=5s"} }
	for _, c := range []struct {
		run    string
		seeds  uint64
		change func(*Options)
		err    error
		want   string
	}{
		{"LateError|NextSlow", 1, lenient, ErrFailed, `TestLateError: seed 1\n +panic: Fail in goroutine after`},
		{"LateError|NextQuick", 1, lenient, nil, `Found after .*\n  panic: Fail in goroutine after`},
		{"LateExit|NextSlow", 1, lenient, ErrFailed, `exit status 3\n +passed alone`},
		{"LateExit", 1, plain, ErrFailed, `the process exits with status 3, at project_test.go`},
		{"LateLog|NextQuick", 1, teardown, ErrFailed, `TestLateLog: seed 1\n +panic: Log in goroutine after`},
		{"LateLog|NextSlow", 1, teardown, nil, `: 2 passed\n$`},
		{"Shared", 2, plain, ErrFailed, `polluted\n +passed alone.*\n.* -with Shared `},
		{"None", 1, func(o *Options) { o.Args = []string{"-broken"} }, ErrFailed, `exit status 4\nFAIL.*setup failed`},
		{"Size", 1, func(o *Options) { o.Verbose, o.CPUs = true, []int{5, 7} }, nil, `(?s)several 5\n.*several 7\n`},
		{"Real", 1, plain, ErrFailed, `2 tests did not run \(-fallback .* -skip .*\n$`},
		{"Real", 1, asJSON, ErrFailed, `"Action":"fail","Package":"recent/project","Elapsed"`},
		{"Real|Sound", 1, func(o *Options) { o.Skip = "Real" }, nil, `: 2 passed\n$`},
		{"RealPasses", 1, func(o *Options) { o.Fallback = true }, nil, `^ok `},
		{"LateExit", 1, asJSON, ErrFailed, `once with -accept`},
		{"Real", 1, func(o *Options) { o.Fallback = true }, ErrFailed,
			`(?s)panic: exit status 1.*TestRealPanics: FAILED.*TestRealPasses: passed.*1 passed, 1 failed; 2 of them`},
		{"Hang", 1000, verbose, ErrFailed,
			`(?s)hangs forever.*\ngoroutine \d+ \[chan receive\]:\nrecent/project.TestHang\(.*TestHang: \d of \d seeds`},
		{"Sound", 4, plain, nil, `: 2 passed\n$`},
		{"Flaky", 100, plain, ErrFailed, `under some seeds:\n(  TestFlaky.*\n(      .*\n)+){6}`},
	} {
		t.Run(c.run, func(t *testing.T) {
			o := options(c.seeds, "./project")
			o.Run = c.run
			c.change(&o)
			s := load(t, o)
			s.packages[0].binary = binary
			var out strings.Builder
			if err := s.Run(t.Context(), &out); !errors.Is(err, c.err) {
				t.Errorf("Run() = %v, want %v", err, c.err)
			}
			wantMatches(t, out.String(), c.want)
		})
	}
}

func TestLongPackageWithoutTestsMustCompile(t *testing.T) {
	testenv.Long(t)
	t.Chdir("testdata/recent")
	text, _ := report(t, options(1, "./untested"))
	wantMatches(t, text, `^# recent/untested\n.*undefined: missing\nFAIL\trecent/untested \[build failed\]\n$`)
}

func TestLongCoverageOfSeedsAndFallback(t *testing.T) {
	testenv.Long(t)
	t.Chdir("testdata/recent/project")
	o := options(5, ".")
	o.Run = "Size|RealPasses"
	o.Fallback = true
	o.Cover = Coverage{Mode: "atomic", Packages: ".,fmt", Profile: filepath.Join(t.TempDir(), "cover.out")}
	text, _ := report(t, o)
	wantMatches(t, text, `^ok .*\tcoverage: 57.1% of statements in \., fmt\n`)
	written, err := os.ReadFile(o.Cover.Profile)
	if err != nil {
		t.Fatal(err)
	}
	wantMatches(t, string(written), `^mode: atomic\n`, `,7\.16 1 1\n`, `,9\.18 1 1\n`, `,11\.18 1 5\n`)
}

func TestLongAccept(t *testing.T) {
	testenv.Long(t)
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS("testdata/recent")); err != nil {
		t.Fatal(err)
	}
	t.Chdir(dir)
	for _, step := range []struct {
		run            string
		accept, failed bool
		want           string
	}{
		{"Leak", true, false, `Added to .*\n  leak recent/project.pool.abandon\n`},
		{"Leak|LateExit", false, true, `(?s)TestLateExit: seed 1.*1 passed, 1 failed`},
		{"Leak|LateExit", true, false, `Added to .*\n  crash recent/project.TestLateExit\n\n`},
		{"Leak|LateExit", false, false, `^ok .*\n\nTests under`},
	} {
		o := options(1, "./project")
		o.Run = step.run
		o.Accept = step.accept
		text, failed := report(t, o)
		if failed != step.failed {
			t.Errorf("-run %s -accept=%v fails: %v, want %v", step.run, step.accept, failed, step.failed)
		}
		wantMatches(t, text, step.want)
	}
}
