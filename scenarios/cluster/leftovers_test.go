package cluster

import (
	"slices"
	"strings"
	"testing"

	"tribune/impl/api"
	"tribune/impl/fsm"
	"tribune/linearizability/raftsafety"
	"tribune/scenarios/verdict"
)

func TestOnlyLegacyLeftoversMayBeLost(t *testing.T) {
	encoder, err := Replay(nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	command := func(kind fsm.Type, request any) raftsafety.Entry {
		data, err := encoder.Encode(kind, request)
		if err != nil {
			t.Fatal(err)
		}
		return raftsafety.Entry{Command: true, Data: data}
	}
	register := func(name string) raftsafety.Entry {
		return command(fsm.RegisterType, api.RegisterRequest{Node: "ext", Address: "10.0.0.1", Service: &api.NodeService{ID: "1", Service: name}})
	}
	upgrade := command(fsm.WriteRulesType, struct{}{})

	for name, c := range map[string]struct {
		log  []raftsafety.Entry
		want []string
	}{
		"renamed before the upgrade": {[]raftsafety.Entry{register("webſ"), register("webs"), upgrade}, []string{"services.webſ"}},
		"without an upgrade":         {[]raftsafety.Entry{register("web"), register("web\x00a")}, []string{"services.web"}},
		"renamed after the upgrade":  {[]raftsafety.Entry{register("webſ"), upgrade, register("webs")}, nil},
		"ordinary names":             {[]raftsafety.Entry{register("web"), register("db"), upgrade}, nil},
	} {
		var m Monitor
		if m.leftovers, err = legacyLeftovers(c.log); err != nil || !slices.Equal(m.leftovers, c.want) {
			t.Errorf("%s: legacyLeftovers() = %q, %v; want %q", name, m.leftovers, err, c.want)
		}
		if m.replica, err = Replay(c.log, nil); err != nil {
			t.Fatal(err)
		}
		if err := checkRaftSnapshot(m.replica, m.leftovers); err != nil {
			t.Errorf("%s: checkRaftSnapshot(%q) = %v, want no error", name, m.leftovers, err)
		}
		var r verdict.Result
		if m.reportLeftovers(&r); len(r.Exercised.Gaps) != len(c.want) {
			t.Errorf("%s: reportLeftovers() added %+v, want a note for each of %q", name, r.Exercised.Gaps, c.want)
		}
		if len(c.want) == 0 {
			continue
		}
		other := []string{"services.db"}
		if err := checkRaftSnapshot(m.replica, other); err == nil || !strings.Contains(err.Error(), c.want[0]) {
			t.Errorf("%s: checkRaftSnapshot(%q) = %v, want an error for %s", name, other, err, c.want[0])
		}
	}
}
