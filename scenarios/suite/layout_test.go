package suite

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"testing"
	"testing/fstest"

	"tribune/scenarios"
)

// firstFiles returns the scenario files to which scenarios/README.md links.
func firstFiles(t *testing.T, source fs.FS) (files []string) {
	t.Helper()
	page, err := fs.ReadFile(source, "README.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, link := range regexp.MustCompile(`\]\(([\w-]+\.yaml)\)`).FindAllStringSubmatch(string(page), -1) {
		files = append(files, link[1])
	}
	return files
}

// sourceFiles returns the scenario files beside README.md, and every file below builtin.
func sourceFiles(t *testing.T, source fs.FS) []string {
	t.Helper()
	files, _ := fs.Glob(source, "*.yaml") // the pattern is valid
	err := fs.WalkDir(source, "builtin", func(file string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() && entry.Name()[0] != '.' {
			files = append(files, file)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

func TestFilesAreInTheFolderOfTheirFirstTopic(t *testing.T) {
	source := os.DirFS("..")
	first := firstFiles(t, source)
	folderOf := map[string]string{}
	for _, s := range shipped(t) {
		switch {
		case slices.Contains(first, s.file):
			folderOf[s.file] = "."
		case len(s.Topics) > 0:
			folderOf[s.file] = path.Join("builtin", s.Topics[0])
		}
	}
	for _, file := range sourceFiles(t, source) {
		want, isKnown := folderOf[path.Base(file)]
		switch {
		case !isKnown:
			t.Errorf("scenarios/%s is not shipped or has no topics, want a scenario in builtin/TOPIC/NAME.yaml", file)
		case path.Dir(file) != want:
			t.Errorf("scenarios/%s is misplaced, want it in %s", file, path.Join("scenarios", want))
		}
	}
}

func TestShippedHasEachFileOnce(t *testing.T) {
	var names []string
	for _, file := range sourceFiles(t, os.DirFS("..")) {
		name := path.Base(file)
		if slices.Contains(names, name) {
			t.Errorf("scenarios/%s has the name of another scenario, want a unique one", file)
		}
		names = append(names, name)
	}
	if err := fstest.TestFS(scenarios.Shipped(), names...); err != nil {
		t.Errorf("TestFS(Shipped()) = %v, want a file system with each of these files", err)
	}
}
