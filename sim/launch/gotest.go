package launch

import (
	"context"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"

	"tribune/sim/detrt/overlay"
)

// goTestVar is set in the environment of the tests of GoTest. It tells Ensure that no programs are linked into them.
const goTestVar = "TRIBUNE_GO_TEST"

// GoTest returns the command "go test" with args, for the module of the working directory and in its root. The command
// has the overlay and the flags of Build with Options.KeepFlags. So it compiles no package that such a build has
// compiled, and a test that calls Ensure rebuilds itself only if it links programs. The command does not run go vet.
func GoTest(ctx context.Context, args ...string) (*exec.Cmd, error) {
	o := Options{KeepFlags: true}
	t, flags, err := configure(o)
	if err != nil {
		return nil, err
	}
	patches, _, err := t.selectPatches(o) // Build reports the optional patches that do not apply
	if err != nil {
		return nil, err
	}
	cache, err := cacheDir()
	if err != nil {
		return nil, err
	}
	sources, roots := t.overlayDirs(cache, patches)
	// The lock ends before the tests start, which build too. From then on, minRetention protects the sources.
	release, err := lockBuildDirs(ctx, nil, cache, sources, roots.Copies)
	if err != nil {
		return nil, err
	}
	defer release()
	written, err := overlay.Write(sources, roots, patches)
	if err != nil {
		return nil, err
	}

	if enablesRace(args) {
		flags = withRaceExemptions(flags)
	}
	flags = withoutDWARF(flags, t.GOFLAGS)
	flags = withLinkerFlag(flags, keepSymbols)
	flags = t.withOverlay(flags, written)
	tuned := thisMachine().testTuning(os.Getenv, append(strings.Fields(t.GOFLAGS), args...))
	cmd := t.command(ctx, slices.Concat([]string{"test", "-vet=off"}, tuned, flags, args)...)
	cmd.Env = append(cmd.Env, goTestVar+"=1")
	return cmd, nil
}

// enablesRace reports whether the arguments of go test turn on the race detector.
func enablesRace(args []string) bool {
	for _, arg := range slices.Backward(args) {
		name, value, hasValue := strings.Cut(arg, "=")
		if name != "-race" && name != "--race" {
			continue
		}
		enabled, _ := strconv.ParseBool(value) // the go command reports an invalid value
		return enabled || !hasValue
	}
	return false
}
