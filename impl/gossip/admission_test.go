package gossip_test

import (
	"bytes"
	"errors"
	"fmt"
	"net"
	"testing"

	"github.com/hashicorp/go-msgpack/v2/codec"
	"github.com/hashicorp/memberlist"

	"tribune/impl/api"
	"tribune/impl/gossip"
)

func node(t *testing.T, name string, tags map[string]string) *memberlist.Node {
	b := bytes.NewBuffer([]byte{255})
	if err := codec.NewEncoder(b, &codec.MsgpackHandle{}).Encode(tags); err != nil {
		t.Fatal(err)
	}
	return &memberlist.Node{Name: name, Addr: net.IP{10, 0, 0, 1}, Port: 8301, Meta: b.Bytes()}
}

// TestAdmissionOfLargePool checks that a large pool does not call Admit again for a member until its tags change.
func TestAdmissionOfLargePool(t *testing.T) {
	calls := 0
	a := gossip.NewAdmission(func(m api.Member) error {
		calls++
		if m.Tags["dc"] != "dc1" {
			return errors.New("wrong datacenter")
		}
		return nil
	})
	const n = 100
	var all []*memberlist.Node
	for i := range n {
		all = append(all, node(t, fmt.Sprint("a", i), map[string]string{"dc": "dc1"}))
	}
	for range 3 {
		if err := a.NotifyMerge(all); err != nil {
			t.Fatal(err)
		}
		for _, m := range all {
			if err := a.NotifyAlive(m); err != nil {
				t.Fatal(err)
			}
		}
	}
	if calls != n {
		t.Errorf("Admit was called %d times, want %d", calls, n)
	}
	for name, bad := range map[string]*memberlist.Node{
		"changed tags":       node(t, "a1", map[string]string{"dc": "dc2"}),
		"another member":     node(t, "b", map[string]string{"dc": "dc2"}),
		"no tags":            {Name: "b", Addr: net.IP{10, 0, 0, 1}},
		"a role only":        {Name: "b", Addr: net.IP{10, 0, 0, 1}, Meta: []byte("node")},
		"invalid msgpack":    {Name: "b", Addr: net.IP{10, 0, 0, 1}, Meta: []byte{255, 1}},
		"an invalid address": {Name: "b", Addr: net.IP{10}, Meta: all[0].Meta},
	} {
		if a.NotifyAlive(bad) == nil || a.NotifyMerge(append(all[:n:n], bad)) == nil {
			t.Errorf("%s: NotifyAlive() or NotifyMerge() = nil, want an error from both", name)
		}
		if err := a.NotifyAlive(all[1]); err != nil {
			t.Errorf("%s: NotifyAlive() of an admitted member = %v, want nil", name, err)
		}
	}
}
