package outfile_test

import (
	"errors"
	"os"
	"testing"

	"tribune/impl/cli/outfile"
	"tribune/internal/testenv"
)

func TestForeignLinkIsReplaced(t *testing.T) {
	other := testenv.OtherUser(t)
	for _, name := range []string{"theirs/link", "own-link"} {
		t.Chdir(t.TempDir())
		setUp(t, os.WriteFile("precious", []byte("kept"), 0o600),
			os.Mkdir("theirs", 0o755), os.Chown("theirs", other, other),
			os.Symlink("../precious", "theirs/link"), os.Lchown("theirs/link", other, other),
			os.Symlink("theirs/link", "own-link"))
		target, err := outfile.Resolve(name)
		if want := (outfile.Target{Path: "theirs/link", IsForeign: true}); target != want || err != nil {
			t.Errorf("Resolve(%s) = %+v, %v; want %+v", name, target, err, want)
		}
		file, err := target.Open(os.O_TRUNC, 0o600)
		setUp(t, err, file.Close())
		if got, err := os.ReadFile("precious"); string(got) != "kept" {
			t.Errorf("after Open() of %s, the link's target has %q, %v; want it unchanged", name, got, err)
		}
	}
}

// A log is opened again at each rotation.
func TestOpenRefusesALaterLink(t *testing.T) {
	t.Chdir(t.TempDir())
	target, err := outfile.Resolve("log")
	setUp(t, err, os.Symlink("precious", "log"))
	if file, err := target.Open(os.O_APPEND, 0o600); err == nil {
		t.Error("Open() = nil, want an error")
		setUp(t, file.Close())
	}
}

func setUp(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}
