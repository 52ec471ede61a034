//go:build linux

package main

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"tribune/evaluate/paper"
)

// overview returns the main tables, with the rows that were measured. ../README.md shows some of them.
func (s *study) overview() []paper.Table {
	site, paths, recovery := s.newTable("site", "load of a site"), s.newTable("throughput", "requests / s"),
		s.newTable("one-server", "one server")
	for _, op := range s.selectedSiteLoads() {
		for _, c := range []column{
			{cpuTime, "servers, % of a core", 100}, {peakMemory, "servers, MiB", mebibytes},
			{agentCPU, "client agents, % of a core", 100}, {agentMemory, "client agents, MiB", mebibytes},
			{concurrentMedian, "p50 to the last watcher, ms", 1e3}, {concurrentP99, "p99 to the last watcher, ms", 1e3},
		} {
			s.addRow(&site, strings.TrimPrefix(string(op), "site, ")+": "+c.title, pathServers, op, c)
		}
	}
	s.addGrowth(&site, "servers' processor time, 10,000 against 1,000 watchers", tenfoldLoad, siteLoad)
	for _, name := range s.selectedPathNames(directSetups()) {
		s.addRow(&paths, string(name), pathServers, name, column{metric: throughput, factor: 1})
	}
	s.addGrowth(&paths, "servers' processor time per read, with those writes against without", readBesideWrites, followerRead)
	s.addRow(&recovery, "2,000 instances, MiB", 1, waitingQueries, column{metric: memory, factor: mebibytes})
	s.addRow(&recovery, "the same with 10,000 blocking queries, MiB", 1, waitingQueries, column{metric: peakMemory, factor: mebibytes})
	for _, op := range s.selectedRecoveries() {
		s.addRow(&recovery, string(op)+", processor ms", 1, op, column{metric: cpuTime, factor: 1e3})
	}
	tables := []paper.Table{withoutEmptyColumns(site)}
	for _, op := range s.selectedDisruptions() {
		tables = append(tables, s.disruptionTable(op))
	}
	tables = append(tables,
		withoutEmptyColumns(paths),
		s.agentTable("client-agent", column{throughput, "requests / s", 1}),
		s.agentTable("client-agent-cpu", column{cpuTime, "processor µs per request", 1e6}),
		withoutEmptyColumns(recovery),
	)
	return slices.DeleteFunc(tables, func(t paper.Table) bool { return len(t.Rows) == 0 })
}

// agentTable returns one metric of the paths through a client agent.
func (s *study) agentTable(name string, c column) paper.Table {
	t := s.newTable(name, c.title+throughAgent)
	for _, op := range s.selectedPathNames(agentSetups()) {
		s.addRow(&t, strings.Replace(string(op), throughAgent, "", 1), pathServers, op, c)
	}
	return withoutEmptyColumns(t)
}

// disruptionTable returns the table of a disruption. It shows each round, since a median would hide a rare loss.
func (s *study) disruptionTable(op operation) paper.Table {
	t := s.newTable(strings.ReplaceAll(string(op), " ", "-"), string(op)+", each round")
	for _, r := range []struct {
		metric
		title, format string
	}{
		{longestOutage, "longest outage of writes, s", "%.1f"},
		{failures, "failed writes", "%.0f"},
		{lostLocks, fmt.Sprintf("lost locks, of %d", disruptionAgents), "%.0f"},
	} {
		rounds := func(system string) string {
			var values []string
			for _, v := range s.results[key{system, pathServers, op, r.metric}] {
				values = append(values, fmt.Sprintf(r.format, v))
			}
			return strings.Join(values, ", ")
		}
		row := []string{r.title, rounds(base)}
		for _, other := range s.competitors() {
			row = append(row, rounds(other), "")
		}
		if hasValues(row) {
			t.Rows = append(t.Rows, row)
		}
	}
	return withoutEmptyColumns(t)
}

// newTable returns a table with a column for each system, and one for each ratio.
func (s *study) newTable(name, title string) paper.Table {
	t := paper.Table{Name: name, Title: title, Head: []string{title, base}}
	for _, other := range s.competitors() {
		t.Head = append(t.Head, other, "ratio")
	}
	return t
}

func (s *study) addRow(t *paper.Table, title string, servers int, op operation, c column) {
	value := func(system string) string {
		k := key{system, servers, op, c.metric}
		if len(s.results[k]) == 0 {
			return ""
		}
		v := c.factor * s.results.median(k)
		if v < 10 {
			return fmt.Sprintf("%.1f", v)
		}
		return fmt.Sprintf("%.0f", v)
	}
	row := []string{title, value(base)}
	for _, other := range s.competitors() {
		row = append(row, value(other), formatRatio(s.results.ratio(key{base, servers, op, c.metric}, other)))
	}
	if hasValues(row) {
		t.Rows = append(t.Rows, row)
	}
}

// addGrowth adds a row with each system's processor time for op, divided by its own for another operation.
func (s *study) addGrowth(t *paper.Table, title string, op, against operation) {
	growth := func(system string) string {
		return formatRatio(divide(s.results[key{system, pathServers, op, cpuTime}], s.results[key{system, pathServers, against, cpuTime}]))
	}
	row := []string{title, growth(base)}
	for _, other := range s.competitors() {
		row = append(row, growth(other), "")
	}
	if hasValues(row) {
		t.Rows = append(t.Rows, row)
	}
}

// hasValues reports whether a row has more than its title.
func hasValues(row []string) bool {
	return slices.ContainsFunc(row[1:], func(cell string) bool { return cell != "" })
}

func formatRatio(r ratio, ok bool) string {
	if !ok {
		return ""
	}
	return r.String()
}

func withoutEmptyColumns(t paper.Table) paper.Table {
	for i := len(t.Head) - 1; i >= 0; i-- {
		if slices.ContainsFunc(t.Rows, func(row []string) bool { return row[i] != "" }) {
			continue
		}
		t.Head = slices.Delete(t.Head, i, i+1)
		for k := range t.Rows {
			t.Rows[k] = slices.Delete(t.Rows[k], i, i+1)
		}
	}
	return t
}

// writeMarkdown writes a table in Markdown, and an empty line.
func writeMarkdown(w io.Writer, t paper.Table) {
	fmt.Fprintf(w, "| %s |\n|%s\n", strings.Join(t.Head, " | "), strings.Repeat("---|", len(t.Head)))
	for _, row := range t.Rows {
		fmt.Fprintf(w, "| %s |\n", strings.Join(row, " | "))
	}
	fmt.Fprintln(w)
}
