package cmdline

import (
	"errors"
	"flag"
	"runtime"
	"strings"
	"testing"

	"tribune/internal/testenv"
)

func TestInvocation(t *testing.T) {
	t.Chdir("../../../..")
	for _, c := range []struct{ arg0, want string }{
		{"bin/simctl", "bin/simctl"},
		{"/it's here/simctl", `'/it'\''s here/simctl'`},
		{"/tmp/go-build123/b001/exe/simctl", "go run ./cmd/simctl"},
		{"/cache/ab/" + strings.Repeat("ab", 32) + "-d/simctl", "go run ./cmd/simctl"},
	} {
		if got := Invocation(c.arg0); got != c.want {
			t.Errorf("Invocation(%q) = %s, want %s", c.arg0, got, c.want)
		}
	}
}

func TestLongUnknownGeneratedMutant(t *testing.T) {
	testenv.Long(t)
	for _, name := range []string{"kv.None-drop-012345", "nowhere.None-drop-012345"} {
		if _, err := Build(name); !errors.Is(err, ErrInput) {
			t.Errorf("Build(%q) = %v, want ErrInput", name, err)
		}
	}
}

func TestParallelDefaultsToGOMAXPROCS(t *testing.T) {
	want := runtime.NumCPU() + 1
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(want))
	var got int
	ParallelVar(flag.NewFlagSet("run", flag.ContinueOnError), &got)
	if got != want {
		t.Errorf("ParallelVar() set the default %d, want GOMAXPROCS, %d", got, want)
	}
}
