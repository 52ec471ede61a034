package format_test

import (
	"archive/zip"
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"

	"tribune/internal/releases"
	"tribune/internal/testenv"
	"tribune/scenarios/plan/format"
)

func TestLongFilesOfEarlierReleasesLoad(t *testing.T) {
	testenv.Long(t)
	for _, release := range releases.All() {
		t.Run(release.Version+"-"+release.Short(), func(t *testing.T) {
			root := checkOut(t, release.Commit)
			shipped, _ := filepath.Glob(filepath.Join(root, "scenarios", "*.yaml")) // the patterns are well formed
			byTopic, _ := filepath.Glob(filepath.Join(root, "scenarios", "builtin", "*", "*.yaml"))
			benchmarks, _ := filepath.Glob(filepath.Join(root, "bench", "*.yaml"))
			if len(shipped) == 0 {
				t.Fatalf("commit %s has no scenarios/*.yaml, want some", release.Commit)
			}
			for _, file := range slices.Concat(shipped, byTopic, benchmarks) {
				if _, err := format.Load(file); err != nil {
					t.Errorf("Load(%s) = %v, want no error", filepath.Base(file), err)
				}
			}
		})
	}
}

// checkOut returns a directory with the scenarios of a commit, and with the files beside them, to which they may refer.
func checkOut(t *testing.T, commit string) string {
	t.Helper()
	if exec.Command("git", "cat-file", "-e", commit).Run() != nil { // the clone is shallow
		git(t, "fetch", "--depth", "1", "origin", commit)
	}
	archive := git(t, "archive", "--format=zip", "-0", commit, "scenarios", "bench")
	files, err := zip.NewReader(bytes.NewReader(archive), int64(len(archive)))
	if err != nil {
		t.Fatal(err)
	}
	root := t.TempDir()
	if err := os.CopyFS(root, files); err != nil {
		t.Fatal(err)
	}
	return root
}

// git runs a command in the root of the repository, and returns its output.
func git(t *testing.T, args ...string) []byte {
	t.Helper()
	var stderr bytes.Buffer
	cmd := exec.CommandContext(t.Context(), "git", args...)
	cmd.Dir = "../../.."
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("git %q: %v; use a clone with the full history\n%s", args, err, &stderr)
	}
	return out
}
