package metrics

import (
	"bytes"
	"fmt"
	"io"
	"maps"
	"slices"

	"github.com/prometheus/common/expfmt"
)

// TextType is the Content-Type of the output of WriteText.
const TextType = "text/plain; version=0.0.4; charset=utf-8"

// WriteText writes all metrics for Prometheus, sorted by name and labels
// (Prometheus documentation: Exposition formats).
func (r *Registry) WriteText(w io.Writer) error {
	families, err := r.gather()
	if err != nil {
		return fmt.Errorf("gathering the metrics: %w", err)
	}
	for _, f := range families {
		if _, err := expfmt.MetricFamilyToText(w, f); err != nil {
			return fmt.Errorf("writing the metrics: %w", err)
		}
	}
	return nil
}

// Summary holds metrics in Consul's JSON format (Consul API: Agent, View Metrics). Counters and
// samples cover the last complete ten-second interval, or the current one if there is none. It begins at Timestamp.
type Summary struct {
	Timestamp string
	Gauges    []Gauge
	Points    []struct{} // always empty; present for compatibility with Consul
	Counters  []Sample
	Samples   []Sample
}

// Gauge is the current value of a metric.
type Gauge struct {
	Name   string
	Value  float64
	Labels map[string]string
}

// Sample summarizes a counter, or observed values such as message sizes or durations in milliseconds.
type Sample struct {
	Name   string
	Count  int64
	Rate   float64 // Sum per second
	Sum    float64
	Min    float64
	Max    float64
	Mean   float64
	Stddev float64
	Labels map[string]string
}

// Summary returns all metrics except go_* and process_*, sorted by name and labels.
func (r *Registry) Summary() (Summary, error) {
	s, err := r.agentSummary()
	if err == nil {
		err = r.addLibraries(&s)
	}
	return s, err
}

// agentSummary returns the agent's own metrics, without those of libraries.
func (r *Registry) agentSummary() (Summary, error) {
	start := r.reportedInterval()
	s := Summary{
		Timestamp: start.UTC().String(),
		Gauges:    []Gauge{}, Points: []struct{}{}, Counters: []Sample{}, Samples: []Sample{},
	}
	families, err := r.registry.Gather()
	if err != nil {
		return s, fmt.Errorf("gathering the metrics: %w", err)
	}
	for _, f := range families {
		r.mu.Lock()
		name := r.definitions[f.GetName()].Name
		r.mu.Unlock()
		for _, m := range f.GetMetric() {
			labels := map[string]string{}
			for _, l := range m.GetLabel() {
				labels[l.GetName()] = l.GetValue()
			}
			if m.Gauge != nil {
				s.Gauges = append(s.Gauges, Gauge{name, m.Gauge.GetValue(), labels})
				continue
			}
			sample := r.recentOf(f.GetName(), labels).sample(start)
			sample.Name, sample.Labels = name, labels
			if m.Counter != nil {
				s.Counters = append(s.Counters, sample)
			} else {
				s.Samples = append(s.Samples, sample)
			}
		}
	}
	return s, nil
}

// Dump writes the Summary as text, one metric per line, much as Consul does on SIGUSR1.
func (r *Registry) Dump(w io.Writer) error {
	s, err := r.Summary()
	if err != nil {
		return err
	}
	var b bytes.Buffer
	line := func(kind, name string, labels map[string]string, value string) {
		for _, label := range slices.Sorted(maps.Keys(labels)) {
			name += "." + labels[label]
		}
		fmt.Fprintf(&b, "[%s][%s] '%s': %s\n", s.Timestamp, kind, name, value)
	}
	for _, g := range s.Gauges {
		line("G", g.Name, g.Labels, fmt.Sprintf("%.3f", g.Value))
	}
	for _, c := range s.Counters {
		line("C", c.Name, c.Labels, fmt.Sprintf("Count: %d Sum: %.3f", c.Count, c.Sum))
	}
	for _, v := range s.Samples {
		line("S", v.Name, v.Labels, fmt.Sprintf("Count: %d Min: %.3f Mean: %.3f Max: %.3f Stddev: %.3f Sum: %.3f",
			v.Count, v.Min, v.Mean, v.Max, v.Stddev, v.Sum))
	}
	_, err = b.WriteTo(w)
	return err
}
