package harness_test

import (
	"os/exec"
	"testing"

	"tribune/internal/testenv"
)

func TestLongProgramsAnswerAsInProduction(t *testing.T) {
	testenv.Long(t)
	c := exec.CommandContext(t.Context(), "go", "test", "-vet=off", "./testdata/asks")
	if out, err := c.CombinedOutput(); err != nil {
		t.Errorf("%v failed: %v\n%s", c, err, out)
	}
}
