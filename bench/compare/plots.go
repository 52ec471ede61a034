//go:build linux

package main

import (
	"fmt"
	"runtime"
	"slices"
	"strings"

	"tribune/evaluate/paper"
)

// A chart shows one metric, with a row for each operation and a bar for each system.
type chart struct {
	name    string // of its SVG file
	title   string
	servers int
	rows    []operation
	axis    column
}

// overviewCharts returns the charts of the paths and the site.
func (s *study) overviewCharts() []chart {
	loads := s.selectedSiteLoads()
	return []chart{
		{"throughput", "Throughput of three servers",
			pathServers, s.selectedPathNames(directSetups()), column{throughput, "requests / s", 1}},
		{"client-agent", "Throughput through a client agent",
			pathServers, s.selectedPathNames(agentSetups()), column{throughput, "requests / s", 1}},
		{"site-servers-cpu", "Load of a site: processor time of all three servers",
			pathServers, loads, column{cpuTime, "% of a core", 100}},
		{"site-agents-cpu", "Load of a site: processor time of all client agents",
			pathServers, loads, column{agentCPU, "% of a core", 100}},
		{"site-servers-memory", "Load of a site: peak memory of all three servers",
			pathServers, loads, column{peakMemory, "MiB", mebibytes}},
		{"site-agents-memory", "Load of a site: peak memory of all client agents",
			pathServers, loads, column{agentMemory, "MiB", mebibytes}},
		{"site-latency", "Load of a site: median latency from a change to its last watcher",
			pathServers, loads, column{concurrentMedian, "ms", 1e3}},
		{"outage", "Longest outage of writes to three servers",
			pathServers, s.selectedDisruptions(), column{longestOutage, "seconds", 1}},
		{"blocking-queries", "Peak memory of one server with 2,000 instances",
			1, []operation{waitingQueries}, column{peakMemory, "MiB", mebibytes}},
		{"recovery", fmt.Sprintf("Recovery of one server with %d keys", bulkKeys),
			1, s.selectedRecoveries(), column{cpuTime, "processor time, ms", 1e3}},
	}
}

// figures plots the charts, without the rows and the charts that have no results.
func (s *study) figures(charts ...chart) (figures []paper.Figure) {
	for _, c := range charts {
		c.rows = s.measuredRows(c)
		if len(c.rows) > 0 {
			figures = append(figures, s.figure(c))
		}
	}
	return figures
}

func (c chart) key(sys system, op operation) key {
	return key{sys.name(), c.servers, op, c.axis.metric}
}

func (s *study) measuredRows(c chart) (rows []operation) {
	for _, op := range c.rows {
		measured := func(sys system) bool { return len(s.results[c.key(sys, op)]) > 0 }
		if slices.ContainsFunc(s.systems, measured) {
			rows = append(rows, op)
		}
	}
	return rows
}

func (s *study) figure(c chart) paper.Figure {
	f := paper.Figure{
		Name:       c.name,
		Title:      fmt.Sprintf("%s (%s is better)", c.title, betterDirection(c.axis.metric)),
		X:          c.axis.title,
		Bars:       true,
		Standalone: true,
	}
	for _, op := range c.rows {
		f.Rows = append(f.Rows, barLabel(op))
	}
	var counts []int
	for _, sys := range s.systems {
		line := paper.Line{Name: s.withVersion(sys.name()), Colour: colourOf(sys)}
		for row, op := range c.rows {
			values := s.results[c.key(sys, op)]
			if len(values) == 0 {
				continue
			}
			middle, low, high := medianInterval(slices.Sorted(slices.Values(values)))
			factor := c.axis.factor
			line.Add(factor*middle, float64(row), factor*low, factor*high)
			counts = append(counts, len(values))
		}
		if len(line.X) > 0 {
			f.Lines = append(f.Lines, line)
		}
	}
	f.Caption = describeBars(slices.Min(counts))
	return f
}

// barLabel returns the name of op without what the chart's title says, on two lines, which leaves more room for the bars.
func barLabel(op operation) string {
	if what, load, ok := strings.Cut(string(op), throughAgent+", "); ok {
		return what + ",\n" + load
	}
	name := strings.TrimPrefix(string(op), "site, ")
	return strings.Replace(name, ", ", ",\n", 1)
}

func betterDirection(m metric) string {
	if m == throughput {
		return "higher"
	}
	return "lower"
}

// colourOf gives a system the same colour in each report, whichever peers are installed.
func colourOf(sys system) int {
	known := []string{base, consulName, etcdName}
	if i := slices.Index(known, sys.name()); i >= 0 {
		return i
	}
	return len(known)
}

// describeBars returns the caption for bars of at least count values each.
func describeBars(count int) string {
	machine := fmt.Sprintf("Clients and servers share %d cores.", runtime.NumCPU())
	if count == 1 {
		return "Single measurements. " + machine
	}
	return fmt.Sprintf("Medians of %d measurements, with %.0f %% confidence intervals. %s", count, 100*coverage(count), machine)
}
