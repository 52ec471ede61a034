package main

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	localLink   = regexp.MustCompile(`\]\(([\w./-]*)(?:#([\w-]+))?\)`)
	codeBlock   = regexp.MustCompile("(?s)```.*?```")
	punctuation = regexp.MustCompile(`[^\w -]`)

	// mention matches a page that code names, with its section if it has one of these forms:
	// `"Title" in PAGE`, `PAGE#anchor` and `PAGE, "Title"`. In a string literal, the quotes are escaped.
	mention = regexp.MustCompile(`(?:"([A-Z][\w ,'-]*)\\?" (?:in|of) )?\b(docs/[\w/-]+\.md)(?:#([\w-]+)|, \\?"([A-Z][\w ,'-]*)\\?")?`)
)

// checkout returns the files of the repository.
func checkout() fs.FS { return os.DirFS("../..") }

func TestLinksInDocsResolve(t *testing.T) {
	for _, page := range filesEndingIn(t, ".md") {
		for _, link := range localLink.FindAllStringSubmatch(readFile(t, page), -1) {
			target := page
			if link[1] != "" {
				target = path.Join(path.Dir(page), link[1])
			}
			checkTarget(t, page, target, link[2])
		}
	}
}

func TestCodeNamesExistingPages(t *testing.T) {
	found := 0
	for _, file := range filesEndingIn(t, ".go", ".txt", ".yaml", ".html", ".js", ".service", ".hcl", "Dockerfile", "Makefile") {
		for _, m := range mention.FindAllStringSubmatch(readFile(t, file), -1) {
			before, page, anchor, after := m[1], m[2], m[3], m[4]
			checkTarget(t, file, page, anchorOf(before+anchor+after))
			found++
		}
	}
	if found == 0 {
		t.Errorf("no file matches %v, want the messages that name a page", mention)
	}
}

// filesEndingIn returns the repository's files whose names have one of the suffixes.
func filesEndingIn(t *testing.T, suffixes ...string) (files []string) {
	t.Helper()
	outputs := []string{".git", "bin", "dist", "runs"}
	err := fs.WalkDir(checkout(), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if entry.IsDir() && (slices.Contains(outputs, name) || entry.Name() == "testdata") {
			return fs.SkipDir
		}
		if slices.ContainsFunc(suffixes, func(suffix string) bool { return strings.HasSuffix(name, suffix) }) {
			files = append(files, name)
		}
		return nil
	})
	if err != nil || len(files) == 0 {
		t.Fatalf("files that end in %q: %d, %v; want some", suffixes, len(files), err)
	}
	return files
}

// checkTarget fails the test if the target that a file names does not exist, or lacks the anchor.
func checkTarget(t *testing.T, file, target, anchor string) {
	t.Helper()
	if _, err := fs.Stat(checkout(), target); err != nil {
		t.Errorf("%s: broken link: %v", file, err)
	} else if anchor != "" && !hasHeading(readFile(t, target), anchor) {
		t.Errorf("%s: broken link: %s has no heading #%s", file, target, anchor)
	}
}

func readFile(t *testing.T, name string) string {
	t.Helper()
	text, err := fs.ReadFile(checkout(), name)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func hasHeading(page, anchor string) bool {
	for line := range strings.Lines(codeBlock.ReplaceAllString(page, "")) {
		if strings.HasPrefix(line, "#") && anchorOf(line) == anchor {
			return true
		}
	}
	return false
}

// anchorOf returns the anchor of a heading.
func anchorOf(heading string) string {
	words := strings.Fields(punctuation.ReplaceAllString(heading, ""))
	return strings.ToLower(strings.Join(words, "-"))
}
