package hazard

import (
	"strings"
	"testing"

	"tribune/sim/nemesis"
)

func TestPlansSpareTheNodesThatOnlyARoleCanHit(t *testing.T) {
	nodes := []string{"a", "b", "c"}
	for want, targets := range map[string][]string{"": {"backup"}, "b": {"backup", "b"}, "a b c": {"backup", "random"}} {
		s := System{Nodes: nodes, Serving: nodes, OwnNodes: nodes, Roles: []string{"backup"}, Faults: nemesis.Mix{Targets: targets}}
		if got := strings.Join(s.hittableNodes(), " "); got != want {
			t.Errorf("hittableNodes() with the targets %q = %q, want %q", targets, got, want)
		}
	}
}
