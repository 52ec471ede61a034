package state

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"tribune/impl/agent"
	"tribune/impl/api"
	"tribune/impl/fsm"
	"tribune/impl/server"
	"tribune/sim/look"
)

// logTail is the number of entries that are read from a raft log.
const logTail = 1000

// Queries lists the debugger's queries to an agent. Each has its own goroutine, so that a blocked one does
// not delay the rest.
func Queries(a *agent.Agent) []look.Query {
	all := []look.Query{
		query(PartMembers, list(a.Members)),
		query(PartLocal, func() Local {
			return Local{InSync: a.Local().InSync(), Services: a.Local().Services(), Checks: a.Local().Checks()}
		}),
	}
	s := a.Server()
	if s == nil {
		return all
	}
	return append(all,
		query(PartRaft, func() Raft { return raft(s) }),
		look.Query{Part: PartLog, Ask: func(respond func(any)) { tail(s, respond) }},
		query(PartCatalog, func() Catalog { return catalog(s) }),
		query(PartSessions, list(func() []api.Session {
			r, _ := s.SessionRead(context.Background(), api.SessionRequest{QueryOptions: stale()}) // local read: cannot fail
			return r.Items
		})),
		query(PartKV, list(func() []api.DirEntry {
			r, _ := s.KVGet(context.Background(), api.KVRequest{Recurse: true, QueryOptions: stale()}) // cannot fail either
			var entries []api.DirEntry
			for _, e := range r.Entries {
				entries = append(entries, *e)
			}
			return entries
		})),
	)
}

func query[T any](part string, get func() T) look.Query {
	return look.Query{Part: part, Ask: func(respond func(any)) { respond(get()) }}
}

// list turns a nil list into an empty one: in JSON, null means that there was no response.
func list[T any](f func() []T) func() []T {
	return func() []T { return append([]T{}, f()...) }
}

func stale() api.QueryOptions { return api.QueryOptions{AllowStale: true} }

func raft(s *server.Server) Raft {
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

// tail reads the end of the log, from the last entry backwards. It responds first and then fills in the
// response, so that the entries read so far are still shown if the disk stalls.
func tail(s *server.Server, respond func(any)) {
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

// catalog reads the server's local copy of the catalog. Local reads cannot fail, so it ignores errors.
func catalog(s *server.Server) Catalog {
	ctx, request := context.Background(), api.CatalogRequest{State: "any", QueryOptions: stale()}
	nodes, _ := s.Nodes(ctx, request)
	checks, _ := s.ChecksInState(ctx, request)
	c := Catalog{Nodes: nodes.Items, Checks: checks.Items}
	for _, n := range nodes.Items {
		r, _ := s.NodeServices(ctx, api.CatalogRequest{Node: n.Node, QueryOptions: stale()})
		for _, service := range r.Services {
			c.Services = append(c.Services, Service{n.Node, service})
		}
	}
	return c
}
