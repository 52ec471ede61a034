package server

import (
	"slices"
	"testing"

	"tribune/impl/api"
	"tribune/impl/consensus"
	"tribune/impl/gossip"
	"tribune/impl/store/feature"
)

func TestServersLacking(t *testing.T) {
	old := func(name, ip string, status int) api.Member {
		return api.Member{Name: name, Addr: ip, Status: status,
			Tags: map[string]string{"role": "consul", "dc": "dc1", "id": name, "port": "8300"}}
	}
	current := func(name, ip string, status int) api.Member {
		m := old(name, ip, status)
		feature.Announce(m.Tags)
		return m
	}
	const alive, failed, left = gossip.StatusAlive, gossip.StatusFailed, gossip.StatusLeft
	voter := []consensus.Server{{ID: "a", Address: "10.0.0.1:8300", Voter: true}}
	for _, c := range []struct {
		name    string
		members []api.Member
		group   []consensus.Server
		want    []string
	}{
		{"upgraded", []api.Member{current("a", "10.0.0.1", alive)}, voter, nil},
		{"upgraded, then failed", []api.Member{current("a", "10.0.0.1", failed)}, voter, nil},
		{"old voter", []api.Member{old("a", "10.0.0.1", alive)}, voter, []string{"a"}},
		{"old, failed voter", []api.Member{old("a", "10.0.0.1", failed)}, voter, []string{"a"}},
		{"old and not yet added", []api.Member{old("a", "10.0.0.1", alive)}, nil, []string{"a"}},
		{"old and gone", []api.Member{old("a", "10.0.0.1", left)}, nil, nil},
		{"left, but still in the group", []api.Member{old("a", "10.0.0.1", left)}, voter, []string{"10.0.0.1:8300"}},
		{"non-voter unknown to gossip", nil, []consensus.Server{{ID: "a", Address: "10.0.0.1:8300"}},
			[]string{"10.0.0.1:8300"}},
		{"upgraded and renamed", []api.Member{current("a", "10.0.0.1", alive), old("b", "10.0.0.1", failed)}, voter, nil},
		{"rolled back and renamed", []api.Member{old("a", "10.0.0.1", alive), current("b", "10.0.0.1", failed)}, voter,
			[]string{"a"}},
		{"old client agent", []api.Member{{Name: "c", Status: alive, Tags: map[string]string{"role": "node", "dc": "dc1"}}},
			nil, nil},
	} {
		if got := serversLacking(feature.Newest, "dc1", c.members, c.group); !slices.Equal(got, c.want) {
			t.Errorf("%s: serversLacking() = %q, want %q", c.name, got, c.want)
		}
	}
}
