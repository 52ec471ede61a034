package metrics

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	gometrics "github.com/hashicorp/go-metrics"
	sink "github.com/hashicorp/go-metrics/prometheus"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"

	dto "github.com/prometheus/client_model/go"
)

// process holds the metrics that belong to the whole process and not to one agent.
type process struct {
	registry  *prometheus.Registry
	libraries *gometrics.InmemSink // metrics of libraries, for Summary
	pending   *buffer              // values of libraries on their way to the sinks
	host      string               // see Push.HostName
	dogstatsd *dogStatsd
}

// CollectProcess adds the metrics of the Go runtime (go_*), of the process (process_*), and
// of raft, serf and memberlist. These belong to the whole process, so only a process with a single
// agent may call it.
// From then on the metrics of the agent and of the libraries are also sent to the addresses in push.
// Call Close when the agent has stopped.
func (r *Registry) CollectProcess(push Push) error {
	dogstatsd := &dogStatsd{push: push}
	sinks, err := push.sinks(dogstatsd)
	if err != nil {
		return err
	}
	p := &process{registry: prometheus.NewRegistry(), libraries: gometrics.NewInmemSink(interval, 2*interval),
		host: push.HostName, dogstatsd: dogstatsd}
	for _, c := range []prometheus.Collector{collectors.NewGoCollector(),
		collectors.NewProcessCollector(collectors.ProcessCollectorOpts{})} {
		if err := p.registry.Register(c); err != nil {
			return fmt.Errorf("collecting process metrics: %w", err)
		}
	}
	libraries, err := sink.NewPrometheusSinkFrom(sink.PrometheusOpts{
		Name: "libraries", Registerer: p.registry,
		CounterDefinitions: []sink.CounterDefinition{ // defined up front, so that alerts see the increase from 0
			{Name: []string{Prefix, "raft", "state", "candidate"},
				Help: "how often this server became a candidate or restarted its election"},
			{Name: []string{Prefix, "raft", "state", "follower"}, Help: "how often this server became a follower"},
		},
		SummaryDefinitions: r.predefinedSummaries(),
	})
	if err != nil {
		return fmt.Errorf("collecting library metrics: %w", err)
	}
	peers, err := sink.NewPrometheusSinkFrom(sink.PrometheusOpts{
		Name: "peers", Registerer: p.registry, Expiration: peerExpiry,
	})
	if err != nil {
		return fmt.Errorf("collecting the metrics of raft peers: %w", err)
	}
	settings := gometrics.DefaultConfig(Prefix)
	settings.BlockedPrefixes = blockedPrefixes()
	settings.EnableHostname = false
	settings.EnableRuntimeMetrics = false // Registry.Process adds them
	p.pending = &buffer{sink: gometrics.FanoutSink{byPeer(peers, libraries), p.libraries}}
	all := gometrics.FanoutSink{p.pending}
	if len(sinks) > 0 {
		all = append(all, r.withoutAgentMetrics(gometrics.FanoutSink(sinks)))
	}
	if _, err := gometrics.NewGlobal(settings, all); err != nil {
		return fmt.Errorf("collecting library metrics: %w", err)
	}
	r.process.Store(p)
	if len(sinks) > 0 {
		pusher, err := gometrics.New(settings, gometrics.FanoutSink(sinks))
		if err != nil {
			return fmt.Errorf("sending metrics: %w", err)
		}
		r.pusher.Store(pusher)
	}
	return nil
}

// Close waits for the goroutines with which CollectProcess batches the metrics of libraries. The registry stays usable.
func (r *Registry) Close() {
	if p := r.process.Load(); p != nil {
		p.pending.close()
	}
}

// gather returns all metrics, sorted by name. A metric of the agent hides a library's metric
// of the same name.
func (r *Registry) gather() ([]*dto.MetricFamily, error) {
	families, err := r.registry.Gather()
	if err == nil && r.summaries != nil {
		families, err = r.withSummaries(families)
	}
	p := r.process.Load()
	if err != nil || p == nil {
		return families, err
	}
	p.pending.flush()
	processFamilies, err := p.registry.Gather()
	for _, f := range processFamilies {
		if !r.defines(f.GetName()) {
			families = append(families, f)
		}
	}
	slices.SortFunc(families, func(a, b *dto.MetricFamily) int { return cmp.Compare(a.GetName(), b.GetName()) })
	return families, err
}

// defines reports whether the agent has its own metric with the given name, in Consul's or Prometheus's format.
func (r *Registry) defines(name string) bool {
	name = Definition{Name: name}.Prometheus()
	r.mu.Lock()
	defer r.mu.Unlock()
	_, ok := r.definitions[name]
	return ok
}

// addLibraries adds the metrics of libraries to a summary. If Push.HostName is set, it also adds a copy of each gauge
// with the host name in its name.
func (r *Registry) addLibraries(s *Summary) error {
	p := r.process.Load()
	if p == nil {
		return nil
	}
	p.pending.flush()
	display, err := p.libraries.DisplayMetrics(nil, nil)
	if err != nil {
		return fmt.Errorf("gathering library metrics: %w", err)
	}
	summary := display.(gometrics.MetricsSummary)
	for _, g := range summary.Gauges {
		if !r.defines(g.Name) {
			s.Gauges = append(s.Gauges, Gauge{g.Name, float64(g.Value), g.DisplayLabels})
		}
	}
	if p.host != "" {
		for _, g := range s.Gauges {
			g.Name = strings.Join(hostnameSink{host: p.host}.insertHost(strings.SplitN(g.Name, ".", 2)), ".")
			s.Gauges = append(s.Gauges, g)
		}
	}
	for dst, src := range map[*[]Sample][]gometrics.SampledValue{
		&s.Counters: summary.Counters, &s.Samples: summary.Samples,
	} {
		for _, v := range src {
			if !r.defines(v.Name) {
				*dst = append(*dst, Sample{v.Name, int64(v.Count), v.Rate, v.Sum, v.Min, v.Max, v.Mean, v.Stddev,
					v.DisplayLabels})
			}
		}
	}
	slices.SortStableFunc(s.Gauges, func(a, b Gauge) int { return cmp.Compare(a.Name, b.Name) })
	for _, list := range [][]Sample{s.Counters, s.Samples} {
		slices.SortStableFunc(list, func(a, b Sample) int { return cmp.Compare(a.Name, b.Name) })
	}
	return nil
}
