package catalog_test

import (
	"testing"

	"tribune/impl/api"
	"tribune/impl/fsm/catalog"
)

func TestLookupByAddress(t *testing.T) {
	s := newStore(t)
	for i, r := range [][2]string{
		{"a", "10.0.0.9"}, {"a", "10.0.0.1"}, {"b", "::ffff:10.0.0.1"}, {"c", "10.0.0.11"},
		{"d", "FD00:0::01%eth0"}, {"e", "example.org"},
	} {
		service := &api.NodeService{Service: r[0], Address: r[1]}
		if err := register(s, uint64(i+1), api.RegisterRequest{Node: r[0], Address: r[1], Service: service}); err != nil {
			t.Fatal(err)
		}
	}
	for ip, want := range map[string]string{"10.0.0.1": "ab", "10.0.0.9": "", "fd00::1": "d", "example.org": ""} {
		_, nodes, err := catalog.NodesAt(s.Read(), nil, ip, nil)
		got := ""
		for _, n := range nodes {
			got += n.Node
		}
		if got != want || err != nil {
			t.Errorf("NodesAt(%s) = %q, %v, want %q", ip, got, err, want)
		}
		_, instances, err := catalog.InstancesAt(s.Read(), nil, ip, nil)
		got = ""
		for _, i := range instances {
			got += i.ServiceName
		}
		if got != want || err != nil {
			t.Errorf("InstancesAt(%s) = %q, %v, want %q", ip, got, err, want)
		}
	}
}
