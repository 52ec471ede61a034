package first

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// Tested returns the path of the first test file in dir that contains the quoted import path of package harness.
// It returns "" if there is none, or if dir does not exist.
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
