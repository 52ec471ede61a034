// Package migrate reads the data of a Consul cluster, and finds what would be lost by loading it into
// a Tribune cluster.
package migrate

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	capi "github.com/hashicorp/consul/api"

	"tribune/impl/api"
	"tribune/impl/backup/snapshot"
	"tribune/impl/fsm"
)

// Conflicts describes these losses from loading the source state: the target's keys, sessions, prepared queries and
// nodes without an agent; the protection by ACLs; and the data of source nodes that the target's agents would
// replace, because their node IDs differ.
func Conflicts(source, target *fsm.State) []string {
	var conflicts []string
	agents := agentNodes(target)
	var existing []string
	for _, data := range []struct {
		kind  string
		count int
	}{
		{"keys", len(target.KV.Entries)},
		{"sessions", len(target.Sessions.Sessions)},
		{"prepared queries", len(target.Queries.Queries)},
		{"nodes without an agent", len(target.Catalog.Nodes) - len(agents)},
	} {
		if data.count > 0 {
			existing = append(existing, fmt.Sprintf("%s: %d", data.kind, data.count))
		}
	}
	if len(existing) > 0 {
		conflicts = append(conflicts, "the Tribune cluster has data that would be replaced ("+strings.Join(existing, ", ")+")")
	}
	if !source.ACL.Empty() && target.ACL.Empty() {
		conflicts = append(conflicts, "Consul has ACLs and the Tribune cluster has none, so the data would be "+
			"unprotected; set acl.enabled")
	}
	for _, n := range source.Catalog.Nodes {
		if id, ok := agents[strings.ToLower(n.Node)]; ok && n.ID != "" && !strings.EqualFold(id, n.ID) {
			conflicts = append(conflicts, fmt.Sprintf("the Tribune agent %q has a different node ID from the "+
				"Consul node it replaces, whose services and sessions would be removed; "+
				"start it with an empty data directory and node_id = %q", n.Node, n.ID))
		}
	}
	return conflicts
}

// agentNodes returns the IDs of the nodes that have an agent, by name in lower case.
func agentNodes(s *fsm.State) map[string]string {
	hasAgent := map[string]bool{}
	for _, c := range s.Catalog.Checks {
		if c.CheckID == api.SerfCheckID {
			hasAgent[strings.ToLower(c.Node)] = true
		}
	}
	ids := map[string]string{}
	for _, n := range s.Catalog.Nodes {
		if name := strings.ToLower(n.Node); hasAgent[name] {
			ids[name] = n.ID
		}
	}
	return ids
}

// EphemeralKeys counts the keys that are deleted when the session that locks them ends.
func EphemeralKeys(s *fsm.State) int {
	deletes := map[string]bool{}
	for _, session := range s.Sessions.Sessions {
		deletes[session.ID] = session.Behavior == api.SessionDelete
	}
	n := 0
	for _, e := range s.KV.Entries {
		if deletes[e.Session] {
			n++
		}
	}
	return n
}

// Versions counts the members of a Consul agent's LAN pool by role and version, such as "server 1.21.4".
func Versions(consul *capi.Client) (map[string]int, error) {
	members, err := consul.Agent().Members(false)
	if err != nil {
		return nil, fmt.Errorf("list Consul's members: %w", err)
	}
	counts := map[string]int{}
	for _, m := range members {
		role := "client"
		if m.IsConsulServer() {
			role = "server"
		}
		version, _, _ := strings.Cut(m.Tags["build"], ":")
		counts[role+" "+version]++
	}
	return counts, nil
}

// ChangedSince reports whether a key of a running cluster was written or deleted after the snapshot s was taken.
func ChangedSince(consul *capi.Client, s *snapshot.Snapshot, q *capi.QueryOptions) (bool, error) {
	_, meta, err := consul.KV().Keys("", "/", q)
	if err != nil {
		return false, fmt.Errorf("read the index of Consul's keys: %w", err)
	}
	return meta.LastIndex > s.Meta.Index, nil
}

// RereadKeys replaces the keys of a snapshot by what the running cluster's KV API returns, so that
// comparing s with a Tribune cluster also reveals errors in the conversion of Consul's snapshot. Keys that
// the API does not return, as when the token may not read them, stay as they are.
func RereadKeys(consul *capi.Client, s *snapshot.Snapshot, q *capi.QueryOptions) error {
	pairs, _, err := consul.KV().List("", q)
	if err != nil {
		return fmt.Errorf("read Consul's keys: %w", err)
	}
	entries := map[string]*api.DirEntry{}
	for _, e := range s.State.KV.Entries {
		entries[e.Key] = e
	}
	for _, p := range pairs {
		entries[p.Key] = &api.DirEntry{
			Key: p.Key, Value: p.Value, Flags: p.Flags, Session: p.Session, LockIndex: p.LockIndex,
			RaftIndex: api.RaftIndex{CreateIndex: p.CreateIndex, ModifyIndex: p.ModifyIndex},
		}
	}
	s.State.KV.Entries = slices.SortedFunc(maps.Values(entries), func(a, b *api.DirEntry) int {
		return strings.Compare(a.Key, b.Key)
	})
	return nil
}
