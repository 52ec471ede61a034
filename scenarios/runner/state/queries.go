package state

import (
	"fmt"
	"slices"
	"strings"

	"tribune/impl/agent"
	"tribune/impl/api"
	"tribune/impl/fsm"
	"tribune/impl/fsm/catalog"
	"tribune/impl/fsm/kv"
	"tribune/impl/fsm/session"
	"tribune/impl/server"
	"tribune/impl/store"
	"tribune/sim/runs/snapshots"
)

// logTail is the maximum number of entries that are read from a raft log.
const logTail = 1000

// Queries lists the debugger's queries to an agent. Each has its own goroutine, so that a blocked one does
// not delay the rest.
func Queries(a *agent.Agent) []snapshots.Query {
	all := []snapshots.Query{
		query(PartMembers, nonNil(a.Members)),
		query(PartLocal, func() Local {
			return Local{InSync: a.Local().InSync(), Services: a.Local().Services(), Checks: a.Local().Checks()}
		}),
	}
	s := a.Server()
	if s == nil {
		return all
	}
	// The queries read the store itself: a server's endpoints apply ACLs, and may forward even a stale read to the
	// leader. They ignore the store's errors, which only a table or an index missing from the schema can cause.
	return append(all,
		query(PartRaft, func() Raft { return readRaft(s) }),
		snapshots.Query{Part: PartLog, Ask: func(respond func(any)) { readLogTail(s, respond) }},
		query(PartCatalog, func() Catalog { return readCatalog(s.ReadState()) }),
		query(PartSessions, nonNil(func() []api.Session {
			sessions, _ := session.All(s.ReadState())
			return sessions
		})),
		query(PartKV, nonNil(func() []api.DirEntry {
			_, found, _ := kv.List(s.ReadState(), nil, "")
			var entries []api.DirEntry
			for _, e := range found {
				entries = append(entries, *e)
			}
			return entries
		})),
	)
}

func query[T any](part string, get func() T) snapshots.Query {
	return snapshots.Query{Part: part, Ask: func(respond func(any)) { respond(get()) }}
}

// nonNil wraps f so that an empty list is encoded in JSON as [] instead of null.
func nonNil[T any](f func() []T) func() []T {
	return func() []T { return append([]T{}, f()...) }
}

func readRaft(s *server.Server) Raft {
	n := s.Raft()
	r := Raft{Status: n.Status(), Stats: n.Stats()}
	r.LeaderID, r.LeaderAddress = n.Leader()
	if group, err := n.Servers(); err == nil {
		for _, m := range group {
			r.Group = append(r.Group, m.Address)
		}
		slices.Sort(r.Group)
	}
	digest, err := s.StateDigest()
	if err != nil {
		digest = err.Error()
	}
	r.Digest = digest
	return r
}

// readLogTail reads the end of the log, from the last entry backwards. It responds first and then fills in the
// response, so that the entries read so far are still shown if the disk stalls.
func readLogTail(s *server.Server, respond func(any)) {
	l := &Log{Err: "the disk does not respond"}
	respond(l)
	status := s.Raft().Status()
	err := ""
	for i := status.Last; i >= max(status.First, 1) && len(l.Entries) < logTail; i-- {
		e, rerr := s.Raft().Entry(i)
		if rerr != nil {
			err = fmt.Sprintf("entry %d: %v", i, rerr)
			break
		}
		text := strings.ToLower(strings.TrimPrefix(e.Kind, "Log"))
		if e.Command {
			text = fsm.Describe(e.Data)
		}
		l.Entries = append(l.Entries, Entry{i, e.Term, text})
	}
	l.Err = err
}

func readCatalog(tx *store.Txn) Catalog {
	_, nodes, _ := catalog.Nodes(tx, nil, nil)
	_, checks, _ := catalog.ChecksInState(tx, nil, api.HealthAny, nil)
	c := Catalog{Nodes: nodes, Checks: checks}
	for _, n := range nodes {
		_, _, services, _ := catalog.Node(tx, nil, n.Node)
		for _, service := range services {
			c.Services = append(c.Services, Service{n.Node, service})
		}
	}
	return c
}
