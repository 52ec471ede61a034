package commands

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"tribune/cmd/simctl/internal/cmdline"
)

func TestOpenCorpusRemovesOnlyAnIncompleteEntry(t *testing.T) {
	const entry = `{"Case":"name: a\n"}`
	for _, c := range []struct {
		content, want string
		wantErr       error
	}{
		{"", "", nil},
		{entry + "\n" + entry[:4], entry + "\n", nil},
		{entry[:12], "", nil},
		{entry, entry + "\n", nil},
		{"my notes", "my notes", cmdline.ErrInput},
		{"my notes\n{", "my notes\n{", cmdline.ErrInput},
		{entry + "\nmy notes", entry + "\nmy notes", cmdline.ErrInput},
	} {
		name := filepath.Join(t.TempDir(), "corpus")
		if err := os.WriteFile(name, []byte(c.content), 0o600); err != nil {
			t.Fatal(err)
		}
		opened, _, err := openCorpus(name)
		if err == nil {
			err = opened.file.Close()
		}
		if got, _ := os.ReadFile(name); !errors.Is(err, c.wantErr) || string(got) != c.want {
			t.Errorf("openCorpus() of %q = %v, leaving %q; want %v, leaving %q", c.content, err, got, c.wantErr, c.want)
		}
	}
}
