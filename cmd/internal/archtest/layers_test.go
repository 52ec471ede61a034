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
	{
		dir: "sim",
		parts: []string{
			"runs", "explore", "likelihood", "exercise", "nemesis", "shrink", "casefile",
			itself, "kernel", "simnet", "simdisk", "trace", "event", "launch", "detrt",
		},
		page: "ARCHITECTURE.md",
	},
}

// itself stands among the parts for the package in a tree's own directory. Without it, that package is above all parts.
const itself = "."

// layer is like stack.layer, with a layer for each part.
func (tr tree) layer(pkg string) int {
	if !within(pkg, tr.dir) {
		return -1
	}
	return len(tr.parts) - slices.Index(tr.parts, tr.partOf(pkg))
}

// partOf returns the part of a package of the tree.
func (tr tree) partOf(pkg string) string {
	if pkg == tr.dir {
		return itself
	}
	part, _, _ := strings.Cut(strings.TrimPrefix(pkg, tr.dir+"/"), "/")
	return part
}

// TestLayerDependencies checks that no package depends on a higher layer, directly or through other packages.
func TestLayerDependencies(t *testing.T) {
	orders := []func(pkg string) int{moduleLayers.layer}
	for _, tr := range trees {
		orders = append(orders, tr.layer)
	}
	_, packages := parseModule(t)
	for pkg := range packages {
		if within(pkg, testPrograms) {
			continue
		}
		if moduleLayers.layer(pkg) < 0 {
			t.Errorf("package %s is in no layer, want it listed in moduleLayers", pkg)
		}
		seen := map[string]bool{}
		var visit func(dep, chain string)
		visit = func(dep, chain string) {
			seen[dep] = true
			for _, layer := range orders {
				if i := layer(pkg); i >= 0 && layer(dep) > i {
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
			isBelow := strings.HasPrefix(pkg, tr.dir+"/")
			if isBelow && !slices.Contains(tr.parts, tr.partOf(pkg)) {
				t.Errorf("package %s is in no part of %s, want it below the part that it serves (%s)", pkg, tr.dir, tr.page)
			}
		}
	}
}

func TestPartsAreDescribed(t *testing.T) {
	root := os.DirFS(moduleDir)
	row := regexp.MustCompile(`(?m)^\| \[\w+\]\(([\w/]+)\) \|`) // begins with a link to a folder
	for _, tr := range trees {
		page, err := fs.ReadFile(root, tr.page)
		if err != nil {
			t.Fatal(err)
		}
		var listed []string
		for _, match := range row.FindAllStringSubmatch(string(page), -1) {
			if folder := path.Join(path.Dir(tr.page), match[1]); within(folder, tr.dir) {
				listed = append(listed, tr.partOf(folder))
			}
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
