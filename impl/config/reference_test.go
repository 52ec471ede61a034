package config

import (
	"cmp"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// TestReferenceListsAllKeys compares the tables in docs/reference/configuration.md with the code.
func TestReferenceListsAllKeys(t *testing.T) {
	page, err := os.ReadFile("../../docs/reference/configuration.md")
	if err != nil {
		t.Fatal(err)
	}
	listed := regexp.MustCompile("(?m)^\\| `.*$").FindAllString(string(page), -1)
	var rows []string
	all := settings()
	slices.SortFunc(all, func(a, b setting) int { return cmp.Compare(a.key, b.key) })
	for _, s := range all {
		flag, reload := "", ""
		if s.flag != "" {
			flag = "`-" + s.flag + "`"
		}
		if s.isReloadable() {
			reload = "yes"
		}
		rows = append(rows, fmt.Sprintf("| `%s` | %s | %s | %s | %s |", s.key, flag, s.defaultText(), reload, s.doc))
	}
	for _, k := range unsupportedKeys() {
		rows = append(rows,
			fmt.Sprintf("| `%s` | %s | %s |", strings.ReplaceAll(k.names, " ", "`, `"), k.treatment, k.reason))
	}
	if !slices.Equal(rows, listed) {
		t.Errorf("docs/reference/configuration.md lists:\n%s\nwant:\n%s", strings.Join(listed, "\n"), strings.Join(rows, "\n"))
	}
}
