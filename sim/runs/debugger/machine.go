package debugger

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"
)

func connsCommand(ctx context.Context, s *Session, arg string) error {
	n, _, err := s.node(ctx, arg)
	if err != nil {
		return err
	}
	var rows []string
	for _, c := range n.Sockets {
		rows = append(rows, Row(c.Protocol, c.State, c.Local, c.Remote, c.Peer, c.Unread, c.Unsent))
	}
	s.Table(Row("PROTOCOL", "STATE", "LOCAL", "REMOTE", "PEER", "UNREAD", "UNSENT"), rows...)
	return nil
}

func filesCommand(ctx context.Context, s *Session, arg string) error {
	n, _, err := s.node(ctx, arg)
	if err != nil {
		return err
	}
	var rows []string
	for _, f := range n.Files {
		entryState := "durable"
		if f.Unnamed {
			entryState = "may be undone"
		}
		rows = append(rows, Row(f.Path, f.Size, f.Durable, f.Unsynced, entryState))
	}
	s.Table(Row("FILE", "BYTES", "DURABLE", "UNSYNCED", "NAME"), rows...)
	return nil
}

func clockCommand(ctx context.Context, s *Session, arg string) error {
	names := s.nodes
	if arg != "" {
		names = []string{arg}
	} else if _, err := s.currentSnapshot(ctx); err != nil {
		return err
	}
	var rows []string
	for _, name := range names {
		n, _, err := s.node(ctx, name)
		if err != nil {
			if arg == "" {
				continue // the node does not exist yet
			}
			return err
		}
		if arg == "" && n.Clock.Skew == 0 && n.Clock.Num == n.Clock.Den {
			continue
		}
		rate := "1"
		if n.Clock.Den > 0 {
			rate = fmt.Sprint(float64(n.Clock.Num) / float64(n.Clock.Den))
		}
		rows = append(rows, Row(name, n.Clock.Skew, rate))
	}
	if len(rows) == 0 {
		s.Printf("no clock has an offset or a drift\n")
		return nil
	}
	s.Table(Row("NODE", "OFFSET", "RATE"), rows...)
	return nil
}

func goroutinesCommand(ctx context.Context, s *Session, arg string) error {
	node, pattern, _ := strings.Cut(arg, " ")
	if node != "" && node != "-" && !slices.Contains(s.nodes, node) {
		return fmt.Errorf("there is no node %s; there are %s; use - for goroutines that belong to no node",
			node, strings.Join(s.nodes, " "))
	}
	match, err := regexp.Compile(strings.TrimSpace(pattern))
	if err != nil {
		return err
	}
	snapshot, err := s.currentSnapshot(ctx)
	if err != nil {
		return err
	}
	groups := groupGoroutines(parseDump(snapshot.Goroutines))
	if node == "" {
		s.countGoroutines(groups)
		return nil
	}
	groups = slices.DeleteFunc(groups, func(g group) bool {
		return g.node != node || pattern != "" && !match.MatchString(g.state+"\n"+g.stack())
	})
	if pattern == "" {
		var rows []string
		for _, g := range groups {
			rows = append(rows, Row(len(g.since), g.state, g.sinceText(), g.top()))
		}
		s.Table(Row("COUNT", "WAITS FOR", "SINCE", "IN"), rows...)
		return nil
	}
	for _, g := range groups {
		s.Printf("%d waiting for %s, since %s\n%s\n", len(g.since), g.state, g.sinceText(), g.stack())
	}
	if len(groups) == 0 {
		s.Printf("no goroutine of %s matches\n", node)
	}
	return nil
}

func (s *Session) countGoroutines(groups []group) {
	counts := map[string]int{}
	for _, g := range groups {
		counts[g.node] += len(g.since)
	}
	var rows []string
	for _, name := range append([]string{"-"}, s.nodes...) {
		if counts[name] > 0 {
			rows = append(rows, Row(name, counts[name]))
		}
	}
	s.Table(Row("NODE", "GOROUTINES"), rows...)
}

// sinceText formats the range of times at which the goroutines of a group began to wait.
func (g group) sinceText() string {
	first, last := slices.Min(g.since), slices.Max(g.since)
	if first == last {
		return formatDuration(first)
	}
	return formatDuration(first) + " to " + formatDuration(last)
}

func formatDuration(d time.Duration) string { return d.Round(time.Microsecond).String() }
