package server

import (
	"maps"
	"strings"
	"sync"
	"time"

	"tribune/impl/api"
	"tribune/impl/base/fault"
	"tribune/impl/gossip"
	"tribune/impl/store/feature"
)

// A server that has left may only be restarting, as with leave_on_terminate. If it was the last one of an earlier
// release, enabling a feature would shut it out. So the upgrade waits for such a server while it is expected back.

// restartTime is how long a server that has left is expected back even if the cluster is complete without it.
const restartTime = 30 * time.Second

// leftServers tracks the servers that have left. The zero value knows none.
type leftServers struct {
	mu     sync.Mutex
	leftAt map[string]time.Time // when this server first saw each as left, by name
	forced map[string]bool      // names that an operator has removed with force-leave
}

// update records the servers that have left, and forgets those that are back.
func (l *leftServers) update(servers []gossip.Server, now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	leftAt := map[string]time.Time{}
	down := map[string]bool{}
	for _, s := range servers {
		down[s.Name] = s.Status != gossip.StatusAlive
		if s.Status != gossip.StatusLeft {
			continue
		}
		leftAt[s.Name] = now
		if earlier, known := l.leftAt[s.Name]; known {
			leftAt[s.Name] = earlier
		}
	}
	l.leftAt = leftAt
	maps.DeleteFunc(l.forced, func(name string, _ bool) bool { return !down[name] })
}

// force records that an operator has removed a server, which is down.
func (l *leftServers) force(name string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.forced == nil {
		l.forced = map[string]bool{}
	}
	l.forced[name] = true
}

// expectedBack reports whether a server that has left may return. vacancy says that no server has taken its place.
func (l *leftServers) expectedBack(name string, vacancy bool, now time.Time) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.forced[name] {
		return false
	}
	leftAt, known := l.leftAt[name] // unknown if update has yet to see it
	return vacancy || !known || now.Sub(leftAt) < restartTime
}

// checkLeftServers returns an error if a server that lacks a feature has left, but is expected back.
func (s *Server) checkLeftServers(f feature.Feature) error {
	group, err := s.Raft().Servers()
	if err != nil {
		return err
	}
	intended := 0
	for _, server := range s.pool.Servers(s.config.Datacenter) {
		if server.Status == gossip.StatusAlive {
			intended = max(intended, server.Expect)
		}
	}
	vacancy := len(group) < intended
	var names []string
	for _, m := range s.pool.Members() {
		if s.leftWithout(f, m) && s.leftServers.expectedBack(m.Name, vacancy, time.Now()) {
			names = append(names, m.Name)
		}
	}
	if len(names) > 0 {
		return fault.New(fault.Invalid, "a server that does not support %v has left, but may return: upgrade %s, replace it, "+
			"or remove it with force-leave", f, strings.Join(names, ", "))
	}
	return nil
}

// leftWithout reports whether m is a server of this datacenter that has left, and lacks a feature.
func (s *Server) leftWithout(f feature.Feature, m api.Member) bool {
	_, isServer := gossip.ServerOf(m, s.config.Datacenter)
	return isServer && m.Status == gossip.StatusLeft && !f.AnnouncedIn(m.Tags)
}
