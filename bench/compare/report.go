//go:build linux

package main

import (
	"cmp"
	"fmt"
	"html/template"
	"regexp"
	"slices"
	"strings"
	"time"

	"gonum.org/v1/gonum/floats"

	"tribune/evaluate/paper"
	"tribune/internal/quantile"
)

const introduction = `<p>The same load on each system, one at a time on one machine. Ratios
show how many times better Tribune is: above 1 it is faster, or uses fewer resources. Values are medians over the
rounds. Brackets hold the confidence interval of the median.</p>`

// abstract returns the top of the page, which says what is missing from the rest.
func (s *study) abstract() template.HTML {
	text := introduction
	for _, sentence := range s.missing {
		text += `<p class="marked">` + template.HTMLEscapeString(sentence) + "</p>"
	}
	return template.HTML(text)
}

func (s *study) report(command string) paper.Report {
	var sections []paper.Section
	if tables := s.overview(); len(tables) > 0 {
		figures := s.figures(s.overviewCharts()...)
		sections = append(sections, paper.Section{Name: "overview", Title: "Overview", Figures: figures, Tables: tables})
	}
	if len(s.selectedOperations()) > 0 {
		sections = append(sections, s.comparison())
		for _, servers := range clusterSizes() {
			sections = append(sections, s.values(servers))
		}
		sections = append(sections, s.memory())
	}
	if paths := s.pathSection(); len(paths.Tables) > 0 {
		sections = append(sections, paths)
	}
	return paper.Report{
		Title:    s.describeSystems() + " under load",
		Abstract: s.abstract(),
		Command:  command,
		Sections: append(sections, s.method()),
	}
}

// competitors returns the names of all systems but Tribune.
func (s *study) competitors() (names []string) {
	for _, sys := range s.systems {
		if sys.name() != base {
			names = append(names, sys.name())
		}
	}
	return names
}

// withVersion appends a system's version number to its name.
func (s *study) withVersion(name string) string {
	i := slices.IndexFunc(s.systems, func(sys system) bool { return sys.name() == name })
	return strings.TrimSpace(name + " " + regexp.MustCompile(`\d+(\.\d+)+\S*`).FindString(s.versions[i]))
}

// describeSystems lists the systems with their versions.
func (s *study) describeSystems() string {
	var names []string
	for _, sys := range s.systems {
		names = append(names, s.withVersion(sys.name()))
	}
	return strings.Join(names, ", ")
}

// ratioMetrics returns the metrics for which ratios are reported.
func ratioMetrics() []metric { return []metric{throughput, cpuTime, median} }

func serverCount(servers int) string {
	if servers == 1 {
		return "1 server"
	}
	return fmt.Sprintf("%d servers", servers)
}

// summary lists the operations in which Tribune's throughput is clearly lower or higher (the ratio's confidence
// interval excludes 1).
func (s *study) summary() (sentences []string) {
	if len(s.competitors()) == 0 || len(s.selectedOperations()) == 0 {
		return nil
	}
	if s.rounds == 1 { // each interval is a point
		return []string{"One round cannot tell a difference in throughput from chance."}
	}
	for _, other := range s.competitors() {
		sentences = append(sentences, s.compareThroughput(other)...)
	}
	return append(sentences,
		fmt.Sprintf("A difference counts if the %.0f %% confidence interval of its ratio excludes 1.", 100*coverage(s.rounds)))
}

// compareThroughput returns the sentences of the summary about one competitor.
func (s *study) compareThroughput(other string) []string {
	var slower, faster []string
	compared := 0
	for _, op := range s.selectedOperations() {
		for _, servers := range clusterSizes() {
			r, ok := s.results.ratio(key{base, servers, op, throughput}, other)
			if !ok {
				continue
			}
			compared++
			text := fmt.Sprintf("%s with %s (%.2f)", op, serverCount(servers), r.median)
			switch {
			case r.high < 1:
				slower = append(slower, text)
			case r.low > 1:
				faster = append(faster, text)
			}
		}
	}
	if compared == 0 {
		return []string{fmt.Sprintf("Tribune's throughput was not compared with %s's in single operations.", other)}
	}
	sentences := []string{fmt.Sprintf("Tribune's throughput is nowhere clearly lower than %s's.", other)}
	if len(slower) > 0 {
		sentences[0] = fmt.Sprintf("Tribune's throughput is lower than %s's in: %s.", other, strings.Join(slower, "; "))
	}
	if len(faster) > 0 {
		sentences = append(sentences, fmt.Sprintf("It is higher than %s's in: %s.", other, strings.Join(faster, "; ")))
	}
	return sentences
}

func (s *study) comparison() paper.Section {
	section := paper.Section{Name: "ratios", Title: "Ratios", Method: s.summary()}
	table := paper.Table{Name: "ratios", Title: "How many times better Tribune is", Head: []string{"operation", "servers"}}
	for _, other := range s.competitors() {
		for _, m := range ratioMetrics() {
			table.Head = append(table.Head, fmt.Sprintf("%s: %s", other, shortName(m)))
		}
	}
	figures := make([]paper.Figure, len(ratioMetrics()))
	for i, m := range ratioMetrics() {
		figures[i] = paper.Figure{
			Name: fmt.Sprintf("ratio-%d", i+1), Title: "Ratio of " + shortName(m), LogX: true,
			X: "how many times better Tribune is", Caption: "Points to the right of the line are better for Tribune.",
		}
		for k, other := range s.competitors() {
			figures[i].Lines = append(figures[i].Lines, paper.Line{Name: "compared with " + s.withVersion(other), Colour: k})
		}
	}
	for _, op := range s.selectedOperations() {
		for _, servers := range clusterSizes() {
			row := []string{string(op), fmt.Sprint(servers)}
			for k, other := range s.competitors() {
				for i, m := range ratioMetrics() {
					r, ok := s.results.ratio(key{base, servers, op, m}, other)
					if !ok {
						row = append(row, "")
						continue
					}
					row = append(row, r.String())
					offset := (float64(k) - float64(len(s.competitors())-1)/2) * .3
					figures[i].Lines[k].Add(r.median, float64(len(table.Rows))+offset, r.low, r.high)
				}
			}
			table.Rows = append(table.Rows, row)
			for i := range figures {
				figures[i].Rows = append(figures[i].Rows, fmt.Sprintf("%s, %s", op, serverCount(servers)))
			}
		}
	}
	if len(s.competitors()) == 0 {
		return section
	}
	for i := range figures {
		figures[i].Lines = slices.DeleteFunc(figures[i].Lines, func(l paper.Line) bool { return len(l.X) == 0 })
		figures[i].Lines = append(figures[i].Lines, paper.Line{
			Name: "equal", Model: true, Colour: 6, X: []float64{1, 1}, Y: []float64{-.6, float64(len(table.Rows)) - .4},
		})
	}
	section.Figures = figures
	section.Tables = []paper.Table{table}
	return section
}

func shortName(m metric) string {
	return map[metric]string{throughput: "throughput", cpuTime: "processor time", median: "latency"}[m]
}

// values returns the section with the measurements for one cluster size.
func (s *study) values(servers int) paper.Section {
	t := paper.Table{
		Name: fmt.Sprintf("servers-%d", servers), Title: "Medians over the rounds",
		Head: []string{
			"operation", "system", "requests / s", "processor time (µs)",
			"latency: 50 %", "90 %", "99 % (ms)", "with 16 clients: 50 %", "99 % (ms)",
		},
		Note: "Throughput and processor time are measured with 16 clients, latencies with one unless stated. " +
			"The processor time is that of all servers, per request.",
	}
	for _, op := range s.selectedOperations() {
		for _, sys := range s.systems {
			value := func(m metric) float64 { return s.results.median(key{sys.name(), servers, op, m}) }
			if len(s.results[key{sys.name(), servers, op, throughput}]) == 0 {
				continue
			}
			row := []string{
				string(op), sys.name(), fmt.Sprintf("%.0f", value(throughput)), fmt.Sprintf("%.0f", value(cpuTime)*1e6),
			}
			for _, m := range []metric{median, p90, p99, concurrentMedian, concurrentP99} {
				row = append(row, fmt.Sprintf("%.3g", value(m)*1e3))
			}
			t.Rows = append(t.Rows, row)
		}
	}
	figures := s.figures(chart{
		name:    t.Name,
		title:   fmt.Sprintf("Throughput of %s with %d clients", serverCount(servers), throughputClients),
		servers: servers,
		rows:    s.selectedOperations(),
		axis:    column{throughput, "requests / s", 1},
	})
	return paper.Section{Name: t.Name, Title: "With " + serverCount(servers), Figures: figures, Tables: []paper.Table{t}}
}

func (s *study) memory() paper.Section {
	t := paper.Table{
		Name: "memory", Title: "Resident memory of all servers (MiB)",
		Head: []string{"servers", "system", "with the data loaded", "peak under load"},
		Note: fmt.Sprintf("The data are %d keys with values of %d bytes, and %d service instances. Pages of "+
			"mapped files count.",
			keys, valueSize, services*instances),
	}
	for _, servers := range clusterSizes() {
		for _, sys := range s.systems {
			if len(s.results[key{sys.name(), servers, "", memory}]) == 0 {
				continue
			}
			row := []string{fmt.Sprint(servers), sys.name()}
			for _, m := range []metric{memory, peakMemory} {
				row = append(row, fmt.Sprintf("%.0f", s.results.median(key{sys.name(), servers, "", m})/(1<<20)))
			}
			t.Rows = append(t.Rows, row)
		}
	}
	return paper.Section{Name: "memory", Title: "Memory", Tables: []paper.Table{t}}
}

// mebibytes is the factor that converts bytes to MiB.
const mebibytes = 1. / (1 << 20)

// column is a metric in a table or chart, with the factor that converts it to the unit of the title.
type column struct {
	metric
	title  string
	factor float64
}

// pathSection returns the section on the paths and the recoveries. It has no tables if none were measured.
func (s *study) pathSection() paper.Section {
	peak := column{peakMemory, "peak memory (MiB)", mebibytes}
	tables := []paper.Table{
		s.pathTable("paths", "Three servers", pathServers, s.selectedPathNames(setups()),
			column{throughput, "requests / s", 1}, column{cpuTime, "processor time (µs)", 1e6}, peak),
		s.pathTable("recovery", fmt.Sprintf("One server with %d keys", bulkKeys), 1, s.selectedRecoveries(),
			column{cpuTime, "processor time (ms)", 1e3}, peak),
	}
	return paper.Section{
		Name: "paths", Title: "Replication, forwarding and recovery",
		Method: []string{
			fmt.Sprintf("All clients of a path connect to the leader, to one follower, to a client agent, or else round-robin to all servers. The "+
				"clusters of all systems run side by side, and take %d turns of %v under load; a ratio compares the values of "+
				"one turn. Peak memory is that of all servers since their start.",
				s.rounds*turnsPerRound, (s.duration / turnsPerRound).Round(time.Millisecond)),
			fmt.Sprintf("For the recoveries, the keys are written in transactions of %d. A restart lasts from the start of the "+
				"process until %v after a consistent read has returned the last key; a restore likewise from its request.",
				batchSize, settleTime),
		},
		Tables: slices.DeleteFunc(tables, func(t paper.Table) bool { return len(t.Rows) == 0 }),
	}
}

// pathTable returns a table with a row for each operation and system, with each value and its ratio.
func (s *study) pathTable(name, title string, servers int, ops []operation, columns ...column) paper.Table {
	t := paper.Table{Name: name, Title: title, Head: []string{"operation", "system"}}
	for _, c := range columns {
		t.Head = append(t.Head, c.title, "ratio")
	}
	for _, op := range ops {
		for _, sys := range s.systems {
			if len(s.results[key{sys.name(), servers, op, cpuTime}]) == 0 {
				continue
			}
			row := []string{string(op), sys.name()}
			for _, c := range columns {
				row = append(row, fmt.Sprintf("%.0f", c.factor*s.results.median(key{sys.name(), servers, op, c.metric})), "")
				if r, ok := s.results.ratio(key{base, servers, op, c.metric}, sys.name()); ok && sys.name() != base {
					row[len(row)-1] = r.String()
				}
			}
			t.Rows = append(t.Rows, row)
		}
	}
	return t
}

func (s *study) method() paper.Section {
	t := paper.Table{Name: "setting", Title: "Setup", Head: []string{"", ""}}
	for i, sys := range s.systems {
		t.Rows = append(t.Rows, []string{sys.name(), fmt.Sprintf("%s; failed requests: %s", s.versions[i],
			s.failedRequests(sys.name()))})
	}
	t.Rows = append(t.Rows,
		[]string{"machine", describeCPU()},
		[]string{"used by other programs", s.describeBackgroundLoad()},
		[]string{"fsync", s.fsyncLatency.Round(time.Microsecond).String()},
	)
	if s.hasSlowDisk() {
		title := fmt.Sprintf("fsync with %v added", syncDelay)
		t.Rows = append(t.Rows, []string{title, s.slowFsyncLatency.Round(time.Microsecond).String()})
	}
	t.Rows = append(t.Rows,
		[]string{"ACLs, TLS and gossip encryption, unless stated", map[bool]string{false: "off", true: "on"}[s.protect]},
		[]string{"rounds", fmt.Sprint(s.rounds)},
		[]string{"confidence level of the intervals", fmt.Sprintf("%.0f %%", 100*coverage(s.rounds))},
	)
	return paper.Section{
		Name: "method", Title: "Method",
		Method: s.describeMethod(),
		Tables: []paper.Table{t},
		Limits: []string{
			"Clients and servers share the processor, so throughput also depends on the cost of the clients. The " +
				"processor time of the servers does not. Where other programs use much of the machine, latencies and " +
				"throughput suffer, and only the ratios are meaningful.",
		},
	}
}

// describeMethod returns the paragraphs of the method that concern the selected measurements.
func (s *study) describeMethod() []string {
	paragraphs := []string{
		"Only one system is under load at a time. It runs as processes on loopback addresses with new data directories on the same disk. " +
			"A round measures one cluster of each system and size in turn; a ratio compares the values of one round. " +
			"Each server syncs a log entry to disk before it acknowledges the entry.",
	}
	if len(s.selectedOperations()) > 0 {
		paragraphs = append(paragraphs,
			fmt.Sprintf("In the part \"operations\", each one is repeated for %v by one client, and then by 16 clients at once. A client uses one "+
				"connection and sends its next request after the response. The clients are assigned round-robin to the "+
				"servers, so that followers forward some of the requests.", s.duration),
			"When a service is registered with an agent, both Tribune and Consul write it to the catalog before they respond.",
		)
	}
	if slices.Contains(s.competitors(), etcdName) {
		paragraphs = append(paragraphs,
			"Consul and Tribune are accessed over HTTP and DNS, etcd over gRPC. etcd has no services: an instance is a "+
				"key with a lease, which takes two writes, and a service query reads the keys of a service. Tribune and "+
				"Consul also look up the node and the checks of each instance, and respond in JSON. A stale read is a "+
				"serializable one in etcd, a consistent read a linearizable one.",
			"etcd is measured with a connection for each client, and with one for each server that the clients share. The "+
				"higher throughput counts.",
		)
	}
	if len(s.selectedPaths(agentSetups()...)) > 0 {
		paragraphs = append(paragraphs, describeAgentPaths())
	}
	if s.hasSlowDisk() {
		paragraphs = append(paragraphs, describeSlowDisk())
	}
	if len(s.selectedSiteLoads()) > 0 {
		paragraphs = append(paragraphs, s.describeSites())
	}
	if others := slices.DeleteFunc(s.selectedDisruptions(), isSickness); len(others) > 0 {
		paragraphs = append(paragraphs, s.describeDisruptions())
	}
	if s.hasSickLeader {
		paragraphs = append(paragraphs, s.describeSickLeader())
	}
	return paragraphs
}

// failedRequests says how many requests to a system failed under which load.
func (s *study) failedRequests(system string) string {
	var loads []string
	for k, values := range s.results {
		if sum := floats.Sum(values); k.system == system && k.metric == failures && sum > 0 {
			loads = append(loads, fmt.Sprintf("%.0f (%s; cluster of %d)", sum, k.operation, k.servers))
		}
	}
	slices.Sort(loads)
	return cmp.Or(strings.Join(loads, ", "), "none")
}

// describeBackgroundLoad gives the median number of cores that other programs used during the measurements.
func (s *study) describeBackgroundLoad() string {
	var all []float64
	for k, values := range s.results {
		if k.metric == backgroundCPU {
			all = append(all, values...)
		}
	}
	if len(all) == 0 {
		return "not measured"
	}
	slices.Sort(all)
	cores := max(quantile.Median(all), 0) // the values are differences of coarse counters
	return fmt.Sprintf("%.1f cores", cores)
}
