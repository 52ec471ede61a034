package harness

import (
	"os/exec"
	"strings"
	"testing"

	"tribune/internal/testenv"
)

func TestPackageOf(t *testing.T) {
	for function, want := range map[string]string{
		"main._Cfunc_one": "main",
		"github.com/mattn/go-sqlite3._Cfunc_sqlite3_step": "github.com/mattn/go-sqlite3",
		"gopkg.in/lib%2ev2.open.func1":                    "gopkg.in/lib.v2",
	} {
		if got := packageOf(function); got != want {
			t.Errorf("packageOf(%s) = %s, want %s", function, got, want)
		}
	}
}

func TestLongCCodeCausesAWarning(t *testing.T) {
	testenv.Long(t)
	if enabled, err := exec.Command("go", "env", "CGO_ENABLED").Output(); err != nil || strings.TrimSpace(string(enabled)) != "1" {
		t.Skip("this machine has no C compiler")
	}
	c := exec.CommandContext(t.Context(), "go", "test", "-count=1", "-vet=off", "./testdata/native")
	if out, err := c.CombinedOutput(); err != nil {
		t.Errorf("%v failed: %v\n%s", c, err, out)
	}
}
