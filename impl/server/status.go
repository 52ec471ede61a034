package server

import (
	"context"
	"fmt"
	"runtime"
	"slices"
	"strconv"

	"tribune/impl/api"
	"tribune/impl/api/clusterid"
	"tribune/impl/base/fault"
	"tribune/impl/consensus"
	"tribune/impl/gossip"
)

// raftLeader returns the address of the leader's server port, empty if the leader is unknown.
func (s *Server) raftLeader(context.Context, *call, api.QueryOptions) (string, error) {
	_, address := s.Raft().Leader()
	return address, nil
}

// raftPeers returns the addresses of the servers in the raft group, as known to this server.
func (s *Server) raftPeers(context.Context, *call, api.QueryOptions) ([]string, error) {
	servers, err := s.Raft().Servers()
	if err != nil {
		return nil, err
	}
	peers := []string{}
	for _, m := range servers {
		peers = append(peers, m.Address)
	}
	return peers, nil
}

// group returns the raft group known to this server, for other servers.
func (s *Server) group(context.Context, *call, empty) ([]consensus.Server, error) {
	servers, err := s.Raft().Servers()
	return servers, err
}

// Stats returns statistics for display, in sections, like `consul info`.
func (s *Server) Stats() map[string]map[string]string {
	_, leads := s.leads()
	_, leader := s.Raft().Leader()
	acls := "disabled"
	if s.config.ACL.Enabled {
		acls = "enabled"
	}
	stats := map[string]map[string]string{
		"build": {"prerelease": "", "revision": "", "version": s.config.Build, "version_metadata": ""},
		"consul": {
			"server": "true", "leader": strconv.FormatBool(leads), "leader_addr": leader,
			"bootstrap": strconv.FormatBool(!s.config.Raft.Alone &&
				(s.config.Bootstrap || s.config.BootstrapExpect == 1)),
			"cluster_id":        s.cluster.ID().String(),
			"acl":               acls,
			"known_datacenters": strconv.Itoa(1 + len(s.otherDatacenters())),
			"known_servers":     strconv.Itoa(len(s.servers())),
		},
		"raft":     s.Raft().Stats(),
		"serf_lan": s.pool.Stats(),
		"runtime": {
			"arch": runtime.GOARCH, "os": runtime.GOOS, "version": runtime.Version(),
			"goroutines": strconv.Itoa(runtime.NumGoroutine()), "cpu_count": strconv.Itoa(runtime.NumCPU()),
			"max_procs": strconv.Itoa(runtime.GOMAXPROCS(0)),
		},
	}
	if s.wan.err == nil {
		stats["serf_wan"] = s.wan.pool.Stats()
	}
	return stats
}

// ClusterID returns the ID of this server's cluster, or clusterid.None while it has none.
func (s *Server) ClusterID() clusterid.ID { return s.cluster.ID() }

// Advertise returns the IP address at which other agents reach this one.
func (s *Server) Advertise() string { return s.config.RPC.Advertise.Addr().String() }

// explainNoLeader adds advice on recovery to an error about a missing leader, if, according to gossip, too
// few voters are alive to elect one.
func (s *Server) explainNoLeader(err error) error {
	group, groupErr := s.Raft().Servers()
	if fault.Of(err) != fault.NoLeader || groupErr != nil {
		return err
	}
	if len(group) == 0 {
		return fmt.Errorf("%w: %s", err, s.whyNoGroup())
	}
	if s.Raft().AwaitsRecovery() && len(group) > 1 {
		return fmt.Errorf("%w: this server has been recovered, and waits for the others in its peers.json; recover "+
			"all of them with the same file and the same release", err)
	}
	known := s.servers()
	voters, alive := 0, 0
	for _, m := range group {
		if !m.Voter {
			continue
		}
		voters++
		if slices.ContainsFunc(known, func(k gossip.Server) bool { return k.ID == m.ID && k.Status == gossip.StatusAlive }) {
			alive++
		}
	}
	if voters == 0 || alive > voters/2 {
		return err
	}
	return fmt.Errorf("%w: no majority, this server reaches %d of %d voters; bring the others back or, "+
		"if they are permanently lost, see 'tribune recover -h'", err, alive, voters)
}
