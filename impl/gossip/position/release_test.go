package position_test

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"tribune/internal/releases"
	"tribune/internal/testenv"
)

// TestLongPoolWithEarlierRelease runs testdata/mixed_test.go, which needs the estimator of an earlier release. An overlay
// adds that file to this package, and the earlier source from the repository's history as the package earlier.
func TestLongPoolWithEarlierRelease(t *testing.T) {
	testenv.Long(t)
	release, _ := releases.Find("0.7.0") // the last one in which a newcomer ignores the fit
	dir := t.TempDir()
	write := func(name string, content []byte) string {
		file := filepath.Join(dir, name)
		if err := os.WriteFile(file, content, 0o644); err != nil {
			t.Fatal(err)
		}
		return file
	}
	replace := map[string]string{"mixed_test.go": "testdata/mixed_test.go"}
	for _, name := range []string{"fit.go", "position.go"} {
		show := exec.CommandContext(t.Context(), "git", "show", release.Commit+":./"+name)
		source, err := show.Output()
		if err != nil {
			t.Skipf("%v: %v; this test needs a clone with the full history", show, err)
		}
		replace["earlier/"+name] = write(name, source)
	}
	overlay, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		t.Fatal(err)
	}
	test := exec.CommandContext(t.Context(), "go", "test", "-vet=off", "-count=1", "-v", "-run=^TestMixedPool",
		"-overlay", write("overlay.json", overlay))
	test.Env = append(test.Environ(), "GODEBUG=randautoseed=0") // Vivaldi draws from the global source of math/rand
	out, err := test.CombinedOutput()
	t.Logf("%s", out)
	if err != nil {
		t.Errorf("%v: %v, want it to pass", test, err)
	}
}
