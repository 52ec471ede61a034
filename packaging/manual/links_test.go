package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

var (
	localLink   = regexp.MustCompile(`\]\(([\w./-]*)(?:#([\w-]+))?\)`)
	punctuation = regexp.MustCompile(`[^\w -]`)
)

func TestLinksInDocsResolve(t *testing.T) {
	for _, pattern := range []string{"../../*.md", "../../*/*.md"} {
		pages, err := filepath.Glob(pattern)
		if len(pages) == 0 {
			t.Fatalf("Glob(%q) = none, %v; want pages", pattern, err)
		}
		for _, page := range pages {
			for _, link := range localLink.FindAllStringSubmatch(readPage(t, page), -1) {
				target, anchor := page, link[2]
				if link[1] != "" {
					target = filepath.Join(filepath.Dir(page), link[1])
				}
				if _, err := os.Stat(target); err != nil {
					t.Errorf("%s: broken link: %v", page, err)
				} else if anchor != "" && !hasHeading(readPage(t, target), anchor) {
					t.Errorf("%s: broken link: %s has no heading #%s", page, target, anchor)
				}
			}
		}
	}
}

func readPage(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func hasHeading(page, anchor string) bool {
	for line := range strings.Lines(strings.ToLower(page)) {
		if strings.HasPrefix(line, "#") &&
			strings.Join(strings.Fields(punctuation.ReplaceAllString(line, "")), "-") == anchor {
			return true
		}
	}
	return false
}
