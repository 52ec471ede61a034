package coverage

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	"tribune/internal/testenv"
	"tribune/sim/detrt/overlay"
	"tribune/sim/launch"
)

func TestSummarize(t *testing.T) {
	got, err := Summarize([]byte("mode: count\nm/b/x.go:1.2,3.4 2 0\nm/a/x.go:1.2,3.4 3 9\nm/a/y.go:1.2,3.4 1 0\n"))
	if want := []Package{{"m/a", 4, 3}, {"m/b", 2, 0}}; err != nil || !slices.Equal(got, want) {
		t.Errorf("Summarize() = %v, %v; want %v", got, err, want)
	}
	if _, err := Summarize([]byte("m/a/x.go:1.2,3.4 three 9\n")); err == nil {
		t.Error("Summarize() of a profile with a non-numeric statement count succeeded, want an error")
	}
}

func TestLongCountersOfPatchedProgram(t *testing.T) {
	testenv.Long(t)
	const program = "tribune/sim/runs/coverage/testdata/program"
	binary, err := launch.Build(launch.Options{Package: program, Cover: []string{program + "/counted"},
		Patches: []overlay.Patch{{Name: "double", Why: "a test", File: program + "/counted/counted.go", Old: "+= 1",
			New: "+= 2"}}})
	if err != nil {
		t.Fatal(err)
	}
	run := func(ctx context.Context) error {
		out, err := launch.Output(ctx, launch.Spec{Binary: binary, Main: "loop", Input: make([]byte, 321)})
		if string(out) != "642" {
			t.Errorf("the patched program printed %q, want 642", out)
		}
		return err
	}

	c, err := NewCollector()
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = c.Close() }()
	if _, err := c.Profile(t.Context(), program+"/counted"); !errors.Is(err, ErrNoData) {
		t.Errorf("Profile() before any run = %v, want ErrNoData", err)
	}
	if err := errors.Join(run(c.Context(t.Context())), run(c.Context(t.Context()))); err != nil {
		t.Fatal(err)
	}
	profile, err := c.Profile(t.Context(), program+"/counted")
	if err != nil || !strings.Contains(string(profile), " 1 642\n") {
		t.Fatalf("Profile() = %s, %v; want a block that ran 642 times", profile, err)
	}
	got, err := Summarize(profile)
	if want := []Package{{program + "/counted", 5, 4}}; err != nil || !slices.Equal(got, want) {
		t.Errorf("Summarize(%s) = %v, %v; want %v", profile, got, err, want)
	}
}
