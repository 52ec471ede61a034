package debug

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"tribune/impl/api"
	"tribune/scenarios/runner/state"
	"tribune/scenarios/spec"
	"tribune/sim/runs/debugger"
	"tribune/sim/runs/snapshots"
)

// agents returns the debugger's triggers, columns and commands for Tribune agents.
func agents() debugger.Program {
	return debugger.Program{
		Triggers: spec.Triggers(),
		Columns:  []any{"ROLE", "TERM", "LAST", "COMMITTED", "APPLIED"},
		Cells:    cells,
		Commands: []debugger.Command{
			{Name: "raft", Args: "NODE", About: "a server's raft state", Do: raftCommand},
			{Name: "log", Args: "NODE [N]", About: "the last N entries of a server's raft log",
				More: "10 if N is not given; at most 1000.", Do: logCommand},
			{Name: "members", Args: "NODE", About: "the LAN gossip pool, as an agent sees it", Do: membersCommand},
			{Name: "catalog", Args: "NODE", About: "nodes and services in a server's copy of the catalog",
				Do: catalogCommand},
			{Name: "checks", Args: "NODE", About: "checks in a server's copy of the catalog", Do: checksCommand},
			{Name: "local", Args: "NODE", About: "an agent's local services and checks", Do: localCommand},
			{Name: "sessions", Args: "NODE", About: "sessions in a server's state", Do: sessionsCommand},
			{Name: "kv", Args: "NODE [PREFIX]", About: "keys in a server's state", Do: kvCommand},
		},
	}
}

// cells returns an agent's values for the raft columns in the table of nodes.
func cells(n *snapshots.Node) []any {
	r := snapshots.Part[state.Raft](n, state.PartRaft)
	switch {
	case r == nil && slices.Contains(n.Silent, state.PartRaft):
		return []any{"server", "", "", "", ""}
	case r == nil:
		return []any{"client agent", "", "", "", ""}
	}
	role := "follower"
	if r.Leader {
		role = "leader"
	} else if r.Candidate {
		role = "candidate"
	}
	return []any{role, r.Term, r.Last, r.Committed, r.Applied}
}

func raftCommand(ctx context.Context, s *debugger.Session, arg string) error {
	r, _, err := debugger.Part[state.Raft](ctx, s, arg, state.PartRaft)
	if err != nil {
		return err
	}
	role := "follows"
	if r.Leader {
		role = "leads"
	} else if r.Candidate {
		role = "is a candidate"
	}
	s.Printf("%s in term %d; log %d to %d, committed %d, applied %d\n", role, r.Term, r.First, r.Last, r.Committed,
		r.Applied)
	leader := cmp.Or(r.LeaderAddress, "nobody")
	s.Printf("known leader: %s\nraft configuration: %s\n", leader, strings.Join(r.Group, " "))
	s.Printf("its own ID: %s\nthe digest of its state: %s\n", r.ID, r.Digest)
	for _, k := range slices.Sorted(maps.Keys(r.Stats)) {
		switch k { // shown above, or irrelevant here
		case "term", "state", "commit_index", "applied_index", "last_log_index", "latest_configuration":
		default:
			if !strings.Contains(k, "version") {
				s.Printf("  %s = %s\n", k, r.Stats[k])
			}
		}
	}
	return nil
}

func logCommand(ctx context.Context, s *debugger.Session, arg string) error {
	l, rest, err := debugger.Part[state.Log](ctx, s, arg, state.PartLog)
	if err != nil {
		return err
	}
	n, err := debugger.Count(rest, 10)
	if err != nil {
		return err
	}
	if l.Err != "" {
		s.Printf("earlier entries could not be read: %s\n", l.Err)
	}
	var rows []string
	for _, e := range slices.Backward(l.Entries[:min(n, len(l.Entries))]) {
		rows = append(rows, debugger.Row(e.Index, e.Term, e.Text))
	}
	s.Table(debugger.Row("INDEX", "TERM", "COMMAND"), rows...)
	return nil
}

func membersCommand(ctx context.Context, s *debugger.Session, arg string) error {
	members, _, err := debugger.Part[[]api.Member](ctx, s, arg, state.PartMembers)
	if err != nil {
		return err
	}
	status := []string{"none", "alive", "leaving", "left", "failed"}
	var rows []string
	for _, m := range *members {
		text := fmt.Sprint(m.Status)
		if m.Status >= 0 && m.Status < len(status) {
			text = status[m.Status]
		}
		rows = append(rows, debugger.Row(m.Name, fmt.Sprintf("%s:%d", m.Addr, m.Port), text, m.Tags["role"]))
	}
	s.Table(debugger.Row("MEMBER", "ADDRESS", "STATUS", "ROLE"), rows...)
	return nil
}

func catalogCommand(ctx context.Context, s *debugger.Session, arg string) error {
	c, _, err := debugger.Part[state.Catalog](ctx, s, arg, state.PartCatalog)
	if err != nil {
		return err
	}
	var rows []string
	for _, n := range c.Nodes {
		rows = append(rows, debugger.Row(n.Node, n.Address, n.CreateIndex, n.ModifyIndex))
	}
	s.Table(debugger.Row("NODE", "ADDRESS", "CREATED", "MODIFIED"), rows...)
	rows = nil
	for _, v := range c.Services {
		rows = append(rows, debugger.Row(v.Service, v.ID, v.Node, v.Port, strings.Join(v.Tags, ","), v.ModifyIndex))
	}
	s.Table(debugger.Row("SERVICE", "ID", "NODE", "PORT", "TAGS", "MODIFIED"), rows...)
	return nil
}

func checksCommand(ctx context.Context, s *debugger.Session, arg string) error {
	c, _, err := debugger.Part[state.Catalog](ctx, s, arg, state.PartCatalog)
	if err != nil {
		return err
	}
	printChecks(s, c.Checks)
	return nil
}

func printChecks(s *debugger.Session, checks []api.HealthCheck) {
	var rows []string
	for _, c := range checks {
		rows = append(rows, debugger.Row(c.Node, c.CheckID, c.ServiceID, c.Status, quoteTruncated(c.Output), c.ModifyIndex))
	}
	s.Table(debugger.Row("NODE", "CHECK", "SERVICE", "STATUS", "OUTPUT", "MODIFIED"), rows...)
}

func localCommand(ctx context.Context, s *debugger.Session, arg string) error {
	l, _, err := debugger.Part[state.Local](ctx, s, arg, state.PartLocal)
	if err != nil {
		return err
	}
	if !l.InSync {
		s.Printf("not yet in sync with the catalog\n")
	}
	var rows []string
	for _, v := range l.Services {
		rows = append(rows, debugger.Row(v.Service, v.ID, v.Port, strings.Join(v.Tags, ",")))
	}
	s.Table(debugger.Row("SERVICE", "ID", "PORT", "TAGS"), rows...)
	printChecks(s, l.Checks)
	return nil
}

func sessionsCommand(ctx context.Context, s *debugger.Session, arg string) error {
	sessions, _, err := debugger.Part[[]api.Session](ctx, s, arg, state.PartSessions)
	if err != nil {
		return err
	}
	var rows []string
	for _, v := range *sessions {
		rows = append(rows, debugger.Row(v.ID, v.Name, v.Node, v.TTL, v.Behavior, v.LockDelay.Round(time.Millisecond),
			v.CreateIndex))
	}
	s.Table(debugger.Row("SESSION", "NAME", "NODE", "TTL", "BEHAVIOR", "LOCK-DELAY", "CREATED"), rows...)
	return nil
}

func kvCommand(ctx context.Context, s *debugger.Session, arg string) error {
	entries, prefix, err := debugger.Part[[]api.DirEntry](ctx, s, arg, state.PartKV)
	if err != nil {
		return err
	}
	var rows []string
	for _, e := range *entries {
		if strings.HasPrefix(e.Key, prefix) {
			rows = append(rows, debugger.Row(e.Key, quoteTruncated(string(e.Value)), e.CreateIndex, e.ModifyIndex,
				e.LockIndex, e.Session))
		}
	}
	s.Table(debugger.Row("KEY", "VALUE", "CREATED", "MODIFIED", "LOCK-INDEX", "SESSION"), rows...)
	return nil
}

// quoteTruncated quotes text, truncated to keep lines short.
func quoteTruncated(text string) string {
	const limit = 40
	if text == "" {
		return ""
	}
	if len(text) > limit {
		return fmt.Sprintf("%q...", text[:limit])
	}
	return fmt.Sprintf("%q", text)
}
