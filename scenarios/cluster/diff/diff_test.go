package diff_test

import (
	"strings"
	"testing"

	"tribune/impl/api"
	"tribune/impl/fsm"
	"tribune/impl/fsm/catalog"
	"tribune/scenarios/cluster/diff"
)

func TestFirst(t *testing.T) {
	state := func() *fsm.State {
		var s fsm.State
		s.Catalog.Services = []catalog.ServiceOf{{Node: "a1", NodeService: api.NodeService{ID: "web", Tags: []string{"x"}}}}
		s.Sessions.Sessions = []api.Session{{ID: "4f2a", Node: "a1", TTL: "10s"}}
		s.KV.Entries = []*api.DirEntry{{Key: "a"}, {Key: "b", Value: []byte("1")}}
		return &s
	}
	for _, c := range []struct {
		change func(*fsm.State)
		want   string
	}{
		{func(*fsm.State) {}, ""},
		{
			func(s *fsm.State) { s.Sessions.Sessions[0].TTL = "15s" },
			`table Sessions.Sessions, row ID="4f2a" Node="a1", field TTL is "10s" on s1 and "15s" on s3`,
		},
		{
			func(s *fsm.State) { s.Catalog.Services[0].Tags[0] = "y" },
			`table Catalog.Services, row ID="web" Node="a1", field Tags[0] is "x" on s1 and "y" on s3`,
		},
		{
			func(s *fsm.State) { s.KV.Entries[1].ModifyIndex = 7 },
			`table KV.Entries, row Key="b", field ModifyIndex is 0 on s1 and 7 on s3`,
		},
		{
			func(s *fsm.State) { s.KV.Entries[0].Value = []byte{} },
			`table KV.Entries, row Key="a", field Value is nil on s1 and "" on s3`,
		},
		{
			func(s *fsm.State) { s.KV.Entries = s.KV.Entries[1:] },
			`table KV.Entries, row Key="a" exists on s1 but not on s3`,
		},
		{
			func(s *fsm.State) { s.KV.Entries = append(s.KV.Entries, &api.DirEntry{Key: "c"}) },
			`table KV.Entries, row Key="c" exists on s3 but not on s1`,
		},
		{
			func(s *fsm.State) { s.KV.Entries[0], s.KV.Entries[1] = s.KV.Entries[1], s.KV.Entries[0] },
			`table KV.Entries, position 1 has the row Key="a" on s1 and the row Key="b" on s3`,
		},
		{func(s *fsm.State) { s.KV.Index = 9 }, `field KV.Index is 0 on s1 and 9 on s3`},
	} {
		changed := state()
		c.change(changed)
		got := diff.First(diff.Side{Where: "on s1", State: state()}, diff.Side{Where: "on s3", State: changed})
		if got != c.want {
			t.Errorf("First() = %s\nwant      %s", got, c.want)
		}
	}
}

func TestLists(t *testing.T) {
	for _, c := range []struct{ a, b, want string }{
		{"a b", "a b", ""},
		{"a b c", "a c", "b only here"},
		{"", "a b c", "a and 2 more only there"},
		{"a b=1 c", "a b=2 c", "b=1 only here, b=2 only there"},
		{"a a", "a", "another a only here"},
		{"a b c", "a c b", "position 2 has b here and c there"},
	} {
		if got := diff.Lists(strings.Fields(c.a), "here", strings.Fields(c.b), "there"); got != c.want {
			t.Errorf("Lists(%q, %q) = %q, want %q", c.a, c.b, got, c.want)
		}
	}
}
