package harness

import (
	"os/exec"
	"strings"
	"testing"

	"tribune/internal/testenv"
)

func TestLongCCodeFails(t *testing.T) {
	testenv.Long(t)
	if enabled, err := exec.Command("go", "env", "CGO_ENABLED").Output(); err != nil || strings.TrimSpace(string(enabled)) != "1" {
		t.Skip("this machine has no C compiler")
	}
	c := exec.CommandContext(t.Context(), "go", "test", "-count=1", "-vet=off", "./testdata/native")
	if out, err := c.CombinedOutput(); err != nil {
		t.Errorf("%v failed: %v\n%s", c, err, out)
	}
}
