package suite

import (
	"fmt"
	"os"
	"strings"
	"testing"
)

// TestEachPartHasAPackage guards against scenarios that no package runs.
func TestEachPartHasAPackage(t *testing.T) {
	for part := 1; part <= parts; part++ {
		file, want := fmt.Sprintf("part%d/part_test.go", part), fmt.Sprintf("suite.TestPart(t, %d)", part)
		if text, err := os.ReadFile(file); err != nil || !strings.Contains(string(text), want) {
			t.Errorf("ReadFile(%s) = %q, %v; want a call of %s", file, text, err, want)
		}
	}
}
