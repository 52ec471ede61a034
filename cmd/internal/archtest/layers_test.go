package archtest

import (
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

// agentLayers lists the agent's core packages.
var agentLayers = stack{
	{"impl/api", "impl/base/fault", "impl/base/system"},
	{"impl/store", "impl/consensus", "impl/gossip", "impl/rpc"},
	{"impl/fsm"},
	{"impl/server", "impl/client"},
	{"impl/httpapi", "impl/dns"},
	{"impl/agent"},
	{"impl/cli"},
}

// TestLayerDependencies checks that no package depends on a higher layer, directly or through other packages.
func TestLayerDependencies(t *testing.T) {
	_, packages := parseModule(t)
	for pkg := range packages {
		if moduleLayers.layer(pkg) < 0 {
			t.Errorf("package %s is in no layer, want it listed in moduleLayers", pkg)
		}
		seen := map[string]bool{}
		var visit func(dep, chain string)
		visit = func(dep, chain string) {
			seen[dep] = true
			for _, s := range []stack{moduleLayers, agentLayers} {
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
