package launch_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"tribune/internal/testenv"
	"tribune/sim/launch"
)

func TestGoTestExemptsSimulatorFromRaceDetector(t *testing.T) {
	const exemption = "-gcflags=tribune/sim/...=-race=false"
	inherited := strings.Contains(launch.TestCommand(), "-race") // GoTest keeps the flags of this binary
	for args, want := range map[string]bool{
		"-race -v":          true,
		"--race=1":          true,
		"-race -race=false": inherited,
		"-run race":         inherited,
	} {
		cmd, err := launch.GoTest(t.Context(), strings.Fields(args)...)
		if err != nil {
			t.Fatal(err)
		}
		if slices.Contains(cmd.Args, exemption) != want {
			t.Errorf("GoTest(%s) = %v; want it to have %s: %t", args, cmd, exemption, want)
		}
	}
}

func TestLongGoTestReusesABuild(t *testing.T) {
	testenv.Long(t)
	const pkg = "tribune/sim/launch"
	if _, err := launch.Build(launch.Options{Package: pkg, Test: true, KeepFlags: true}); err != nil {
		t.Fatal(err)
	}
	cmd, err := launch.GoTest(t.Context(), "-x", "-v", "-count=1", "-run=^TestEnsureReplacedTestBinary$", pkg)
	if err != nil {
		t.Fatal(err)
	}
	// Without a cache directory, a test that tried to rebuild itself would fail.
	cmd.Args = append(cmd.Args, "-exec=env -u HOME -u XDG_CACHE_HOME")
	out, err := cmd.CombinedOutput()
	if err != nil || !regexp.MustCompile("--- PASS: TestEnsure").Match(out) {
		t.Fatalf("%v: error %v, want the test to pass\n%s", cmd, err, out)
	}
	for _, compiled := range regexp.MustCompile(`/compile -o .* -p (\S+)`).FindAllSubmatch(out, -1) {
		if name := string(compiled[1]); name != "main" { // go test generates that package
			t.Errorf("GoTest() compiled %s, want it to use the result of Build", name)
		}
	}
}
