package packages_test

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"tribune/sim/detrt/packages"
)

const moduleDir = "../../.."

func TestEntriesExist(t *testing.T) {
	runtimeSource, err := os.ReadFile("../runtime_sites.go.txt")
	if err != nil {
		t.Fatal(err)
	}
	var ofRuntime []string
	for _, match := range regexp.MustCompile(`"`+packages.Module+`/([\w/]+)"`).FindAllSubmatch(runtimeSource, -1) {
		ofRuntime = append(ofRuntime, string(match[1]))
	}
	if !slices.Contains(ofRuntime, "sim") {
		t.Errorf("runtime_sites.go.txt lists %q, want sim among them", ofRuntime)
	}
	for list, entries := range map[string][]string{
		"Machinery": packages.Machinery(), "Unlocked": packages.Unlocked(), "Shared": packages.Shared(),
		"Sources": packages.Sources(), "simIsSimulator": ofRuntime,
	} {
		for _, entry := range entries {
			if _, err := os.Stat(filepath.Join(moduleDir, strings.TrimSuffix(entry, "/..."))); err != nil {
				t.Errorf("%s lists %s: %v; want an entry that exists", list, entry, err)
			}
		}
	}
}

func TestContains(t *testing.T) {
	list := packages.List{"harness", "sim/..."}
	for path, want := range map[string]bool{
		"tribune/harness": true, "tribune/harness/lab": false, "tribune/sim": true, "tribune/sim/detrt/image": true,
		"tribune/simple": false, "tribune/sim_test": false, "sim": false, "example.com/tribune/sim": false,
	} {
		if got := list.Contains(path); got != want {
			t.Errorf("%q.Contains(%q) = %t, want %t", list, path, got, want)
		}
	}
}
