package archtest

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// A stack lists layers from the bottom up, each as a list of directories.
type stack [][]string

// layer returns the index of pkg's layer, or -1 if it has none.
func (s stack) layer(pkg string) int {
	return slices.IndexFunc(s, func(dirs []string) bool { return within(pkg, dirs...) })
}

var moduleLayers = stack{
	{"internal/quantile", "internal/text", "internal/userfile"},
	{"impl"},
	{"netmodel"},
	{"sim", "linearizability", "internal"},
	{"page", "evaluate", "harness"},
	{".", "scenarios", "examples"},
	{"cmd", "bench", "calibrate", "packaging"},
}

// A tree is a directory whose folders are its parts. A package may import only from its own part and the later ones.
type tree struct {
	dir   string
	parts []string
	page  string // has a table with a row for each part
}

var trees = []tree{
	{
		dir: "impl",
		parts: []string{
			"interop", "host", // the agent uses neither
			"cli", "agent", "config", "httpapi", "dns", "server", "client", "local", "request", "backup", "fsm", "acl",
			"consensus", "gossip", "rpc", "store", "pki", "api", "base",
		},
		page: "ARCHITECTURE.md",
	},
	{
		dir: "scenarios",
		parts: []string{
			"suite", "mutants", "search", "report", "runner", "plan", "workload", "cluster", "verdict", "model", "spec",
		},
		page: "scenarios/README.md",
	},
}

// layers returns a layer for each part. The top one is that of the package in the directory itself.
func (tr tree) layers() stack {
	var s stack
	for _, part := range slices.Backward(tr.parts) {
		s = append(s, []string{path.Join(tr.dir, part)})
	}
	return append(s, []string{tr.dir})
}

// TestLayerDependencies checks that no package depends on a higher layer, directly or through other packages.
func TestLayerDependencies(t *testing.T) {
	stacks := []stack{moduleLayers}
	for _, tr := range trees {
		stacks = append(stacks, tr.layers())
	}
	_, packages := parseModule(t)
	for pkg := range packages {
		if moduleLayers.layer(pkg) < 0 {
			t.Errorf("package %s is in no layer, want it listed in moduleLayers", pkg)
		}
		seen := map[string]bool{}
		var visit func(dep, chain string)
		visit = func(dep, chain string) {
			seen[dep] = true
			for _, s := range stacks {
				if i := s.layer(pkg); i >= 0 && s.layer(dep) > i {
					t.Errorf("the import chain %s reaches a higher layer, want the same or a lower one (ARCHITECTURE.md)", chain)
					return
				}
			}
			for _, f := range packages[dep] {
				for _, spec := range f.Imports {
					if next, ok := strings.CutPrefix(strings.Trim(spec.Path.Value, `"`), "tribune/"); ok && !seen[next] {
						visit(next, chain+" -> "+next)
					}
				}
			}
		}
		visit(pkg, pkg)
	}
}

func TestEachPackageIsInAPart(t *testing.T) {
	_, packages := parseModule(t)
	for _, tr := range trees {
		for pkg := range packages {
			below, isBelow := strings.CutPrefix(pkg, tr.dir+"/")
			part, _, _ := strings.Cut(below, "/")
			if isBelow && !slices.Contains(tr.parts, part) {
				t.Errorf("package %s is in no part of %s, want it below the part that it serves (%s)", pkg, tr.dir, tr.page)
			}
		}
	}
}

func TestPartsAreDescribed(t *testing.T) {
	root := os.DirFS(moduleDir)
	row := regexp.MustCompile(`(?m)^\| \[(\w+)\]\([\w/]+\) \|`) // begins with a link to a folder
	for _, tr := range trees {
		page, err := fs.ReadFile(root, tr.page)
		if err != nil {
			t.Fatal(err)
		}
		var listed []string
		for _, match := range row.FindAllStringSubmatch(string(page), -1) {
			listed = append(listed, match[1])
		}
		if !slices.Equal(listed, tr.parts) {
			t.Errorf("%s lists the parts %q, want %q", tr.page, listed, tr.parts)
		}
		for _, part := range tr.parts {
			if _, err := fs.Stat(root, path.Join(tr.dir, part, "doc.go")); err != nil {
				t.Errorf("%v; want that file to say what the part does, and what it may import", err)
			}
		}
	}
}
