package first

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// Tested returns the test file in a folder that uses package harness. It returns "" if there is none,
// or if the folder does not exist.
func Tested(dir string) (string, error) {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	if err != nil {
		return "", err
	}
	for _, e := range entries {
		if e.IsDir() || !strings.HasSuffix(e.Name(), "_test.go") {
			continue
		}
		name := filepath.Join(dir, e.Name())
		text, err := os.ReadFile(name)
		if err != nil {
			return "", err
		}
		if strings.Contains(string(text), `"tribune/harness"`) {
			return name, nil
		}
	}
	return "", nil
}
