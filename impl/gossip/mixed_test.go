package gossip_test

import (
	"fmt"
	"log/slog"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/memberlist"
	"github.com/hashicorp/serf/serf"

	"tribune/impl/api"
	"tribune/impl/base/logging"
	"tribune/impl/gossip"
	"tribune/impl/store/feature"
)

// consul imitates a Consul agent that refuses members outside the default network segment, whose name is empty.
// Like Consul's, its error quotes the member's segment; the wording differs between Consul's versions.
type consul struct {
	pool   *serf.Serf
	reason string // why the last member was refused
}

// NotifyMerge implements serf.MergeDelegate.
func (c *consul) NotifyMerge(members []*serf.Member) error {
	for _, m := range members {
		if segment := m.Tags["segment"]; segment != "" {
			err := fmt.Errorf("Member '%s' part of wrong segment '%s' (expected '')", m.Name, segment)
			c.reason = err.Error()
			return err
		}
	}
	return nil
}

func (w *world) startConsul(i int) *consul {
	w.Helper()
	w.machine(i).Enter()
	addrPort := netip.AddrPortFrom(addr(i), 8301)
	t, err := gossip.Listen(w.Context(), addrPort.String(), addrPort)
	if err != nil {
		w.Fatal(err)
	}
	c := &consul{}
	config := serf.DefaultConfig()
	config.NodeName = "consul"
	config.Tags = map[string]string{"role": "consul", "dc": "dc1", "id": "c", "port": "8300", "segment": ""}
	config.Merge = c
	config.Logger = logging.Std(slog.New(slog.DiscardHandler))
	config.LogOutput = nil
	config.MemberlistConfig = memberlist.DefaultLANConfig()
	config.MemberlistConfig.Transport = t
	config.MemberlistConfig.Logger = config.Logger
	config.MemberlistConfig.BindAddr = addr(i).String()
	config.MemberlistConfig.BindPort = 8301
	config.MemberlistConfig.AdvertiseAddr = addr(i).String()
	config.MemberlistConfig.AdvertisePort = 8301
	if c.pool, err = serf.Create(config); err != nil {
		w.Fatal(err)
	}
	return c
}

// TestConsulAndTribuneRefuseEachOther joins an agent of each program to the other. The joining side
// reports the other's address and how to migrate, and neither lists the other.
func TestConsulAndTribuneRefuseEachOther(t *testing.T) {
	for _, tribuneJoins := range []bool{true, false} {
		inWorld(t, func(w *world) {
			w.tags = gossip.Tags("dc1", "00000000-0000-0000-0000-000000000001", "1.21.4",
				netip.AddrPortFrom(addr(1), 8301), "8300")
			w.start(1)
			c := w.startConsul(2)
			var err error
			if tribuneJoins {
				_, err = w.pool(1).Join(w.Context(), []string{addr(2).String()})
			} else {
				_, err = c.pool.Join([]string{addr(1).String()}, true)
			}
			for _, want := range []string{"tribune migrate",
				map[bool]string{true: "10.0.0.2:8301", false: "10.0.0.1:8301"}[tribuneJoins]} {
				if err == nil || !strings.Contains(err.Error(), want) {
					w.Errorf("Join() = %v, want an error containing %q", err, want)
				}
			}
			if !strings.Contains(c.reason, "10.0.0.1:8301") || !strings.Contains(c.reason, "tribune migrate") {
				w.Errorf("Consul's error = %q, want Tribune's address and the migrate command", c.reason)
			}
			time.Sleep(30 * time.Second)
			w.wantView(1, alive(1))
			if members := c.pool.Members(); len(members) != 1 {
				w.Errorf("Consul's members = %v, want only itself", members)
			}
			if err := c.pool.Shutdown(); err != nil {
				w.Error(err)
			}
		})
	}
}

// TestTagsFitInNodeMetadata starts a server with long tag values: memberlist allows 512 bytes.
func TestTagsFitInNodeMetadata(t *testing.T) {
	inWorld(t, func(w *world) {
		id := "00000000-0000-0000-0000-000000000001"
		longAddr := netip.MustParseAddrPort("[2001:db8:1234:5678:9abc:def0:1234:5678]:18301")
		w.tags = gossip.Tags(strings.Repeat("d", 40), id, "1.21.4", longAddr, "18300")
		gossip.SetServerID(w.tags, id)
		w.tags["raft_vsn"] = "3"
		w.tags["expect"] = "5"
		w.tags[api.ReleaseTag] = "0.10.10"
		feature.Announce(w.tags)
		w.tags["bootstrap"] = "1"
		w.start(1)
	})
}
