package gossip_test

import (
	"maps"
	"testing"

	"tribune/impl/api"
	"tribune/impl/gossip"
)

func TestServerOf(t *testing.T) {
	tags := map[string]string{"role": "consul", "dc": "dc1", "id": "a", "port": "8300", "expect": "3"}
	m := api.Member{Name: "n", Addr: "10.0.0.1", Port: 8301, Tags: tags, Status: gossip.StatusAlive}
	want := gossip.Server{Name: "n", ID: "a", Address: "10.0.0.1:8300", Gossip: "10.0.0.1:8301", Status: gossip.StatusAlive, Expect: 3, Old: true}
	if s, ok := gossip.ServerOf(m, "dc1"); !ok || s != want {
		t.Errorf("ServerOf() = %+v, %v; want %+v", s, ok, want)
	}
	if s, ok := gossip.ServerOf(api.Member{Addr: "fd00::1", Tags: tags}, "dc1"); !ok || s.Address != "[fd00::1]:8300" {
		t.Errorf("ServerOf() = %+v, %v; want address [fd00::1]:8300", s, ok)
	}
	for key, value := range map[string]string{"role": "node", "dc": "dc2", "id": "", "port": ""} {
		other := maps.Clone(tags)
		other[key] = value
		if _, ok := gossip.ServerOf(api.Member{Tags: other}, "dc1"); ok {
			t.Errorf("ServerOf() with %s=%q: ok = true, want false", key, value)
		}
	}
}

func TestHasLeft(t *testing.T) {
	const alive, leaving, left, failed = gossip.StatusAlive, gossip.StatusLeaving, gossip.StatusLeft, gossip.StatusFailed
	for _, c := range []struct {
		statuses []int // of the records with the ID
		want     bool
	}{
		{nil, false},
		{[]int{alive}, false},
		{[]int{failed}, false},
		{[]int{leaving}, true},
		{[]int{left}, true},
		{[]int{left, alive}, false},
		{[]int{alive, leaving}, false},
		{[]int{failed, left}, true},
	} {
		servers := []gossip.Server{{ID: "other", Status: alive}, {ID: "former", Status: left}}
		for _, status := range c.statuses {
			servers = append(servers, gossip.Server{ID: "a", Status: status})
		}
		if got := gossip.HasLeft(servers, "a"); got != c.want {
			t.Errorf("HasLeft(%+v, a) = %t, want %t", servers, got, c.want)
		}
	}
}
