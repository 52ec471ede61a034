//go:build linux

package main

import (
	"fmt"
	"html/template"
	"regexp"
	"slices"
	"strings"
	"time"

	"gonum.org/v1/gonum/floats"

	"tribune/evaluate/paper"
)

// base is the system in the denominator of all ratios.
const base = "Tribune"

const abstract template.HTML = `<p>The same load on Tribune, Consul and etcd, in turns on one machine. Ratios say how
many times better Tribune is: above 1 it is faster, or needs less. Values are medians over the rounds. In brackets is
the confidence interval of the median.</p>`

func (s *study) report(command string) paper.Report {
	sections := []paper.Section{s.comparison()}
	for _, servers := range sizes() {
		sections = append(sections, s.values(servers))
	}
	return paper.Report{
		Title:    "Tribune, Consul and etcd under load",
		Abstract: abstract,
		Command:  command,
		Sections: append(sections, s.memory(), s.method()),
	}
}

// competitors returns the names of all systems but Tribune.
func (s *study) competitors() (names []string) {
	for _, one := range s.systems {
		if one.name() != base {
			names = append(names, one.name())
		}
	}
	return names
}

// withVersion appends a system's version number to its name.
func (s *study) withVersion(name string) string {
	i := slices.IndexFunc(s.systems, func(one system) bool { return one.name() == name })
	return strings.TrimSpace(name + " " + regexp.MustCompile(`\d+(\.\d+)+`).FindString(s.versions[i]))
}

// compared returns the metrics with ratios.
func compared() []metric { return []metric{rate, cpuTime, median} }

func plural(servers int) string {
	if servers == 1 {
		return "1 server"
	}
	return fmt.Sprintf("%d servers", servers)
}

// summary lists the operations in which Tribune is clearly slower or faster.
func (s *study) summary() (sentences []string) {
	for _, other := range s.competitors() {
		var slower, faster []string
		for _, op := range s.selectedOperations() {
			for _, servers := range sizes() {
				r, ok := s.results.ratio(key{base, servers, op, rate}, other)
				text := fmt.Sprintf("%s with %s (%.2f)", op, plural(servers), r.median)
				switch {
				case ok && r.high < 1:
					slower = append(slower, text)
				case ok && r.low > 1:
					faster = append(faster, text)
				}
			}
		}
		if len(slower) == 0 {
			sentences = append(sentences, fmt.Sprintf("Tribune's throughput is nowhere clearly lower than %s's.", other))
		} else {
			sentences = append(sentences, fmt.Sprintf("Tribune's throughput is lower than %s's in: %s.", other,
				strings.Join(slower, "; ")))
		}
		if len(faster) > 0 {
			sentences = append(sentences, fmt.Sprintf("It is higher than %s's in: %s.", other, strings.Join(faster, "; ")))
		}
	}
	return append(sentences, s.missing...)
}

func (s *study) comparison() paper.Section {
	section := paper.Section{Name: "ratios", Title: "Ratios", Method: s.summary()}
	table := paper.Table{Name: "ratios", Title: "How many times better Tribune is", Head: []string{"operation", "servers"}}
	for _, other := range s.competitors() {
		for _, m := range compared() {
			table.Head = append(table.Head, fmt.Sprintf("%s: %s", other, short(m)))
		}
	}
	metrics := make([]paper.Figure, len(compared()))
	for i, m := range compared() {
		metrics[i] = paper.Figure{
			Name: fmt.Sprintf("ratio-%d", i+1), Title: "Ratio of " + short(m), LogX: true,
			X: "how many times better Tribune is", Caption: "Points on the right of the line are better for Tribune.",
		}
		for k, other := range s.competitors() {
			metrics[i].Lines = append(metrics[i].Lines, paper.Line{Name: "compared with " + s.withVersion(other), Colour: k})
		}
	}
	for _, op := range s.selectedOperations() {
		for _, servers := range sizes() {
			row := []string{string(op), fmt.Sprint(servers)}
			for k, other := range s.competitors() {
				for i, m := range compared() {
					r, ok := s.results.ratio(key{base, servers, op, m}, other)
					if !ok {
						row = append(row, "")
						continue
					}
					row = append(row, fmt.Sprintf("%.2f [%.2f, %.2f]", r.median, r.low, r.high))
					background := (float64(k) - float64(len(s.competitors())-1)/2) * .3
					metrics[i].Lines[k].Add(r.median, float64(len(table.Rows))+background, r.low, r.high)
				}
			}
			table.Rows = append(table.Rows, row)
			for i := range metrics {
				metrics[i].Rows = append(metrics[i].Rows, fmt.Sprintf("%s, %s", op, plural(servers)))
			}
		}
	}
	if len(s.competitors()) == 0 {
		return section
	}
	for i := range metrics {
		metrics[i].Lines = slices.DeleteFunc(metrics[i].Lines, func(l paper.Line) bool { return len(l.X) == 0 })
		metrics[i].Lines = append(metrics[i].Lines, paper.Line{
			Name: "equal", Model: true, Colour: 6, X: []float64{1, 1}, Y: []float64{-.6, float64(len(table.Rows)) - .4},
		})
	}
	section.Figures = metrics
	section.Tables = []paper.Table{table}
	return section
}

func short(m metric) string {
	return map[metric]string{rate: "throughput", cpuTime: "processor time", median: "latency"}[m]
}

// values has the measured values with a number of servers.
func (s *study) values(servers int) paper.Section {
	t := paper.Table{
		Name: fmt.Sprintf("servers-%d", servers), Title: "Medians over the rounds",
		Head: []string{
			"operation", "system", "requests / s", "processor time (µs)",
			"latency: 50 %", "90 %", "99 % (ms)", "with 16 clients: 50 %", "99 % (ms)",
		},
		Note: "Throughput and processor time are those of 16 clients, latencies those of one client, unless stated. " +
			"The processor time is that of all servers, per request.",
	}
	for _, op := range s.selectedOperations() {
		for _, one := range s.systems {
			value := func(m metric) float64 { return s.results.median(key{one.name(), servers, op, m}) }
			if len(s.results[key{one.name(), servers, op, rate}]) == 0 {
				continue
			}
			row := []string{string(op), one.name(), fmt.Sprintf("%.0f", value(rate)), fmt.Sprintf("%.0f", value(cpuTime)*1e6)}
			for _, m := range []metric{median, p90, tail, busyMedian, busyTail} {
				row = append(row, fmt.Sprintf("%.3g", value(m)*1e3))
			}
			t.Rows = append(t.Rows, row)
		}
	}
	return paper.Section{Name: t.Name, Title: "With " + plural(servers), Tables: []paper.Table{t}}
}

func (s *study) memory() paper.Section {
	t := paper.Table{
		Name: "memory", Title: "Resident memory of all servers (MiB)", Head: []string{"servers", "system", "with the data",
			"most under load"},
		Note: fmt.Sprintf("The data are %d keys with values of %d bytes, and %d service instances. Pages of "+
			"mapped files count.",
			keys, valueSize, services*instances),
	}
	for _, servers := range sizes() {
		for _, one := range s.systems {
			row := []string{fmt.Sprint(servers), one.name()}
			for _, m := range []metric{memory, highest} {
				row = append(row, fmt.Sprintf("%.0f", s.results.median(key{one.name(), servers, "", m})/(1<<20)))
			}
			t.Rows = append(t.Rows, row)
		}
	}
	return paper.Section{Name: "memory", Title: "Memory", Tables: []paper.Table{t}}
}

func (s *study) method() paper.Section {
	t := paper.Table{Name: "setting", Title: "Setting", Head: []string{"", ""}}
	for i, one := range s.systems {
		t.Rows = append(t.Rows, []string{one.name(), fmt.Sprintf("%s; %.0f requests failed", s.versions[i],
			s.failed(one.name()))})
	}
	t.Rows = append(t.Rows,
		[]string{"machine", machine()},
		[]string{"used by other programs", fmt.Sprintf("%.1f cores", s.backgroundLoad())},
		[]string{"fsync", s.disk.Round(time.Microsecond).String()},
		[]string{"rounds", fmt.Sprint(s.rounds)},
		[]string{"an interval covers the median with", fmt.Sprintf("%.0f %%", 100*covers(s.rounds))},
	)
	return paper.Section{
		Name: "method", Title: "Method",
		Method: []string{
			"Each system runs alone, as processes on loopback addresses with new data on the same disk. A round measures one " +
				"cluster of each system after the other; a ratio compares the values of one round. Each server " +
				"writes its log with fsync before it answers.",
			fmt.Sprintf("Each operation is repeated for %v by one client, and then by 16 clients at once. A client has one "+
				"connection and sends its next request after the answer. The clients of a cluster use its servers in "+
				"turn, so that followers forward some of the requests.", s.lasts),
			"Consul and Tribune are used by HTTP and DNS, etcd by gRPC. etcd has no services: an instance is a key with a " +
				"lease, which takes two writes, and a service query reads the keys of a service. Tribune and Consul also look up " +
				"the node and the checks of each instance, and answer in JSON. A stale read is a serializable one in etcd, a " +
				"consistent read a linearizable one.",
			"Tribune answers the registration with an agent when the catalog has it, Consul before that.",
		},
		Tables: []paper.Table{t},
		Limits: []string{
			"Clients and servers share the processor, so throughput depends on the cost of the clients, too. The " +
				"processor time of the servers does not. Where other programs use much of the machine, latencies and " +
				"throughput include the waiting for them, and the ratios count.",
		},
	}
}

func (s *study) failed(system string) (sum float64) {
	for k, values := range s.results {
		if k.system == system && k.metric == failures {
			sum += floats.Sum(values)
		}
	}
	return sum
}

// backgroundLoad returns the median number of cores that other programs used during the measurements.
func (s *study) backgroundLoad() float64 {
	var all []float64
	for k, values := range s.results {
		if k.metric == backgroundCPU {
			all = append(all, values...)
		}
	}
	slices.Sort(all)
	return medianOfSorted(all)
}
