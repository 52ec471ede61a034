package suite

import (
	"fmt"
	"os"
	"strings"
	"testing"
)

// TestEachScenarioHasAPackage guards against scenarios that no package runs.
func TestEachScenarioHasAPackage(t *testing.T) {
	for _, s := range Scenarios(t) {
		if len(s.Topics) == 0 && !s.Storm {
			t.Errorf("%s has no topics, want at least one", s.File)
		}
		name := packageOf(s)
		file, want := fmt.Sprintf("%s/%[1]s_test.go", name), fmt.Sprintf("suite.TestPackage(t, %q)", name)
		if text, err := os.ReadFile(file); err != nil || !strings.Contains(string(text), want) {
			t.Errorf("ReadFile(%s) = %q, %v; want a call of %s", file, text, err, want)
		}
	}
}
