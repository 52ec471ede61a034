// Package testsim shares one build of the simulator among the tests that only start runs. They need not rebuild
// themselves with the deterministic runtime.
package testsim

import (
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"tribune/sim/launch"
	"tribune/sim/progress"
)

// Package is the program that Binary builds.
const Package = "tribune/cmd/simctl"

// Binary returns the path of simctl with the deterministic runtime. Under go test -short it skips the test.
func Binary(t testing.TB) string {
	t.Helper()
	if testing.Short() {
		t.Skip("needs a build of the simulator")
	}
	binary, err := build()
	if err != nil {
		t.Fatal(err)
	}
	return binary
}

var build = sync.OnceValues(func() (string, error) {
	if err := trackSources(); err != nil {
		return "", err
	}
	return launch.Build(launch.Options{Package: Package, KeepFlags: true, Progress: progress.New(os.Stderr)})
})

// trackSources makes go test discard its cached result when the simulator's sources change. It does so for the files
// in each directory that a test has opened. Imports are not enough, since the linker drops code that only runs call.
func trackSources() error {
	root, err := launch.Sources()
	if err != nil {
		return err
	}
	for _, name := range []string{"go.mod", "cmd/simctl", "impl", "internal", "linearizability", "netmodel", "scenarios", "sim"} {
		err := filepath.WalkDir(filepath.Join(root, name), func(_ string, _ fs.DirEntry, err error) error { return err })
		if err != nil {
			return err
		}
	}
	return nil
}
