package launch_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"tribune/internal/testenv"
	"tribune/sim/detrt"
	"tribune/sim/detrt/overlay"
	"tribune/sim/launch"
)

// TestMain has the usual form for tests that run simulations: a child process runs its function, and any other
// process runs the tests in a binary with the overlay.
func TestMain(m *testing.M) {
	launch.ChildMain(map[string]launch.Main{
		"echo": func(in []byte, out io.Writer) {
			for range 100 {
				_, _ = out.Write(in)
			}
		},
		"environment": func(_ []byte, out io.Writer) {
			_ = json.NewEncoder(out).Encode(append(os.Environ(), os.Args...))
		},
		"panic":  func([]byte, io.Writer) { panic("on purpose") },
		"sleep":  func([]byte, io.Writer) { time.Sleep(time.Hour) },
		"bubble": bubble,
		"spin": func([]byte, io.Writer) {
			for {
				_ = time.Now()
			}
		},
	})
	launch.Ensure("tribune/sim/launch", true)
	os.Exit(m.Run())
}

func bubble(_ []byte, out io.Writer) {
	err := detrt.Run(detrt.Options{Seed: 1}, func() {
		time.Sleep(time.Hour)
		fmt.Fprint(out, time.Now().UTC())
	})
	if err != nil {
		fmt.Fprint(out, err)
	}
}

func TestEnsureReplacedTestBinary(t *testing.T) {
	if !detrt.Enabled() {
		t.Error("detrt.Enabled() = false after Ensure, want true")
	}
}

func TestOutputPassesInputAndOutput(t *testing.T) {
	in := bytes.Repeat([]byte("0123456789abcdef"), 1<<12)
	out, err := launch.Output(t.Context(), launch.Spec{Main: "echo", Input: in})
	if err != nil || !bytes.Equal(out, bytes.Repeat(in, 100)) {
		t.Errorf("Output() = %d bytes, %v; want the input 100 times", len(out), err)
	}
}

func TestRemovedProgramStartsItself(t *testing.T) {
	program, err := os.ReadFile("/proc/self/exe")
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "program")
	if err := os.WriteFile(file, program, 0o755); err != nil {
		t.Fatal(err)
	}
	var output bytes.Buffer
	cmd := exec.CommandContext(t.Context(), file, "-test.run", "^TestOutputPassesInputAndOutput$")
	cmd.Stdout, cmd.Stderr = &output, &output
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	if err := os.Remove(file); err != nil {
		t.Fatal(err)
	}
	if err := cmd.Wait(); err != nil {
		t.Errorf("%v failed: %v\n%s", cmd, err, output.String())
	}
}

func TestChildRunsBubble(t *testing.T) {
	out, err := launch.Output(t.Context(), launch.Spec{Main: "bubble"})
	if string(out) != "2000-01-01 01:00:00 +0000 UTC" || err != nil {
		t.Errorf("Output(bubble) = %s, %v; want one hour after the virtual epoch", out, err)
	}
}

func TestEnvironmentIsFixed(t *testing.T) {
	t.Setenv("SOMETHING", "of the parent's")
	out, err := launch.Output(t.Context(), launch.Spec{Main: "environment", Perturb: launch.Perturb{EnvBytes: 5}})
	if err != nil {
		t.Fatal(err)
	}
	for _, absent := range []string{"SOMETHING", os.Args[0], "GOCACHE"} {
		if strings.Contains(string(out), absent) {
			t.Errorf("Output(environment) = %s, want no %s in it", out, absent)
		}
	}
	for _, want := range []string{"GOMAXPROCS=1", "TZ=UTC", "TRIBUNE_PERTURB=xxxxx\"", "tribune-run"} {
		if !strings.Contains(string(out), want) {
			t.Errorf("Output(environment) = %s, want %s in it", out, want)
		}
	}
}

func TestFailedChildReturnsError(t *testing.T) {
	var stderr bytes.Buffer
	_, err := launch.Output(t.Context(), launch.Spec{Main: "panic", Stderr: &stderr})
	if err == nil || !strings.Contains(err.Error(), "run panic: exit status 2") ||
		!strings.Contains(stderr.String(), "on purpose") {
		t.Errorf("Output(panic) = %v, want exit status 2 and the panic message; stderr:\n%s", err, stderr.String())
	}
	_, err = launch.Output(t.Context(), launch.Spec{Main: "nonsense", Stderr: &stderr})
	if err == nil || !strings.Contains(stderr.String(), `no function "nonsense"`) {
		t.Errorf("Output(nonsense) = %v, want a failure that names the function; stderr:\n%s", err, stderr.String())
	}
	_, err = launch.Output(t.Context(), launch.Spec{Binary: "/does/not/exist", Main: "echo"})
	if err == nil || !strings.Contains(err.Error(), "/does/not/exist") {
		t.Errorf("Output() = %v, want an error that names the missing binary", err)
	}
}

func TestContextKillsChild(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	child, err := launch.Spawn(ctx, launch.Spec{Main: "sleep"})
	cancel()
	if err != nil {
		t.Fatal(err)
	}
	if err := child.Wait(); err == nil || !strings.Contains(err.Error(), "killed") {
		t.Errorf("Wait() = %v, want the child to be killed", err)
	}
}

// TestLongBuildAppliesPatch builds with a patch of the module and checks its effect.
func TestLongBuildAppliesPatch(t *testing.T) {
	testenv.Long(t)
	binary, err := launch.Build(launch.Options{Package: "tribune/sim/launch", Test: true, Patches: []overlay.Patch{{
		Name: "error-text", Why: "shows that the module can be patched",
		File: "tribune/sim/launch/childmain.go", Old: `no function %q`, New: `patched: no function %q`,
	}}})
	if err != nil {
		t.Fatal(err)
	}
	var stderr bytes.Buffer
	_, err = launch.Output(t.Context(), launch.Spec{Binary: binary, Main: "nonsense", Stderr: &stderr})
	if err == nil || !strings.Contains(stderr.String(), "patched: no function") {
		t.Errorf("Output() = %v, want a failure with the patched message; stderr:\n%s", err, stderr.String())
	}
}

func TestLongConcurrentBuildsGiveTheSameBinary(t *testing.T) {
	testenv.Long(t)
	var wg sync.WaitGroup
	binaries := make([]string, 3)
	for i := range binaries {
		wg.Go(func() {
			var err error
			if binaries[i], err = launch.Build(launch.Options{Package: "tribune/sim/detrt/canary"}); err != nil {
				t.Error(err)
			}
		})
	}
	wg.Wait()
	for _, b := range binaries {
		if b != binaries[0] {
			t.Errorf("concurrent Build() = %s, want %s", b, binaries[0])
		}
	}
}

func TestMissingGoCommandIsReported(t *testing.T) {
	t.Setenv("PATH", t.TempDir())
	_, err := launch.Build(launch.Options{Package: "tribune/sim/detrt/canary"})
	if err == nil || !strings.Contains(err.Error(), "go command is needed") {
		t.Errorf("Build() without a go command = %v, want an error that says it is needed", err)
	}
}

func TestMissingModuleIsReported(t *testing.T) {
	t.Chdir(t.TempDir())
	_, err := launch.Build(launch.Options{Package: "example.com/mine"})
	if err == nil || !strings.Contains(err.Error(), "is in no Go module") {
		t.Errorf("Build() = %v, want an error about the missing module", err)
	}
}

func TestUnknownOmitIsReported(t *testing.T) {
	_, err := launch.Build(launch.Options{Package: "tribune/sim/detrt/canary", Omit: []string{"nonsense"}})
	if err == nil || !strings.Contains(err.Error(), "no such patch: nonsense") {
		t.Errorf("Build() = %v, want an error that names the unknown patch", err)
	}
}
