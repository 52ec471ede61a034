package orders

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func list(t *testing.T, dir string) string {
	f, err := os.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	names, err := f.Readdirnames(0)
	if err != nil {
		t.Fatal(err)
	}
	return strings.Join(names, "")
}

func TestFlakyDirectory(t *testing.T) {
	const names = "abcdef"
	dir := t.TempDir()
	for _, name := range names {
		if err := os.WriteFile(filepath.Join(dir, string(name)), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	first := list(t, dir)
	if second := list(t, dir); second != first {
		t.Fatalf("listed as %s, and then as %s", first, second)
	}
	if first != names {
		t.Fatal("not sorted")
	}
}
