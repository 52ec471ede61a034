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
