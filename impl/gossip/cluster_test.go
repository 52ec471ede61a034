package gossip

import (
	"net"
	"testing"
	"time"

	"github.com/hashicorp/serf/serf"

	"tribune/impl/api/clusterid"
)

func TestNewsThatLiveServerHasAnotherCluster(t *testing.T) {
	own := clusterid.New(time.Unix(1, 0))
	other := clusterid.New(time.Unix(2, 0))
	server := func(cluster clusterid.ID) serf.Member {
		return serf.Member{Name: "s1", Addr: net.IP{10, 0, 0, 1}, Port: 8301, Status: serf.StatusAlive,
			Tags: map[string]string{tagRole: roleServer, tagCluster: cluster.String(), tagLabels: "1"}}
	}
	for _, c := range []struct {
		name     string
		agent    serf.Member
		accepted bool
	}{
		{"all members send labels", serf.Member{Status: serf.StatusAlive, Tags: map[string]string{tagLabels: "1"}}, false},
		{"a live member sends none", serf.Member{Status: serf.StatusAlive}, true},
		{"a failed member sent none", serf.Member{Status: serf.StatusFailed}, false},
	} {
		pool := &clusters{servers: map[string]liveServer{}, labeled: map[string]bool{}, unlabeled: map[string]bool{}}
		pool.own.Store(uint64(own))
		pool.record(serf.MemberEvent{Type: serf.EventMemberUpdate, Members: []serf.Member{server(own), c.agent}})
		if err := pool.verify(new(server(other))); (err == nil) != c.accepted {
			t.Errorf("%s: verify() = %v, want acceptance: %t", c.name, err, c.accepted)
		}
	}
}
