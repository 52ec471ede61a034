package launch_test

import (
	"regexp"
	"testing"

	"tribune/internal/testenv"
	"tribune/sim/launch"
)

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
