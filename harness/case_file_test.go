package harness_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"tribune/harness"
)

func TestLoadSuggestsAKeyOfTheKind(t *testing.T) {
	file := filepath.Join(t.TempDir(), "case.yaml")
	if err := os.WriteFile(file, []byte("faults: [{direction: out, kind: loss}]"), 0o600); err != nil {
		t.Fatal(err)
	}
	const want = `did you mean "to"? (`
	if _, err := harness.Load(file); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("Load() = %v, want an error with %q", err, want)
	}
}
