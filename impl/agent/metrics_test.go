package agent_test

import (
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"

	"tribune/impl/agent"
	"tribune/impl/config"
)

// scrape reads the agent's metrics like Prometheus.
func (m machine) scrape(a *agent.Agent) map[string]*dto.MetricFamily {
	m.Helper()
	status, response, err := m.request(a, "GET", "/v1/agent/metrics?format=prometheus", "")
	if err != nil || status != 200 {
		m.Fatalf("GET /v1/agent/metrics?format=prometheus = %d %s, %v; want 200", status, response, err)
	}
	if strings.Contains(response, "NaN") {
		m.Errorf("GET /v1/agent/metrics?format=prometheus =\n%s\nwant no NaN", response)
	}
	parser := expfmt.NewTextParser(model.LegacyValidation)
	families, err := parser.TextToMetricFamilies(strings.NewReader(response))
	if err != nil {
		m.Fatal(err)
	}
	return families
}

// exercise sends KV, catalog and session requests, so that their metrics have samples.
func (m machine) exercise(a *agent.Agent) {
	m.Helper()
	m.waitReady(a)
	for _, r := range []struct{ method, path, body string }{
		{"PUT", "/v1/kv/a", "1"}, {"PUT", "/v1/kv/b", "2"}, {"GET", "/v1/kv/a?consistent", ""},
		{"GET", "/v1/kv/none?stale", ""},
		{"PUT", "/v1/catalog/register", `{"Node": "n", "Address": "10.9.9.9", "Service": {"Service": "web"}}`},
		{"PUT", "/v1/session/create", `{"TTL": "60s"}`},
	} {
		if _, response, err := m.request(a, r.method, r.path, r.body); err != nil {
			m.Fatalf("%s %s = %s, %v; want no error", r.method, r.path, response, err)
		}
	}
}

func TestPrometheusMetrics(t *testing.T) {
	inWorld(t, func(w world) {
		m := w.machine(1)
		a := m.start()
		m.exercise(a)
		time.Sleep(2 * time.Second) // the leader registers its own node, and starts to track the TTL of the session
		families := m.scrape(a)
		for name, f := range families {
			if !model.LegacyValidation.IsValidMetricName(name) || !strings.HasPrefix(name, "consul_") || f.GetHelp() == "" {
				w.Errorf("metric %s with help %q: want a valid name that begins with consul_, and a help text",
					name, f.GetHelp())
			}
		}
		for name, want := range map[string]float64{
			"consul_server_isLeader": 1, "consul_raft_peers": 1, "consul_members_servers": 1,
			"consul_members_clients": 0, "consul_session_ttl_active": 1,
			"consul_state_nodes": 2, "consul_state_services": 2, "consul_state_service_instances": 2,
			"consul_state_kv_entries": 3, "consul_version": 1,
			"consul_rpc_queries_blocking": 0,
		} {
			if f := families[name]; f == nil || f.GetType() != dto.MetricType_GAUGE || f.Metric[0].Gauge.GetValue() != want {
				w.Errorf("%s = %v, want a gauge with value %v", name, f, want)
			}
		}
		if f := families["consul_raft_state_leader"]; f.GetMetric()[0].GetCounter().GetValue() != 1 {
			w.Errorf("consul_raft_state_leader = %v, want 1", f)
		}
		for _, name := range []string{"consul_kvs_apply", "consul_catalog_register", "consul_session_apply",
			"consul_rpc_consistentRead", "consul_raft_commitTime"} {
			if f := families[name]; f.GetType() != dto.MetricType_HISTOGRAM || f.Metric[0].Histogram.GetSampleCount() == 0 {
				w.Errorf("%s = %v, want a histogram with samples", name, f)
			}
		}
		if second := m.scrape(a); !slices.Equal(slices.Sorted(maps.Keys(second)), slices.Sorted(maps.Keys(families))) {
			w.Errorf("second scrape has the metrics %v, want those of the first: %v",
				slices.Sorted(maps.Keys(second)), slices.Sorted(maps.Keys(families)))
		}
		w.close(a)
	})
}

func TestMetricsWithOfficialClient(t *testing.T) {
	inWorld(t, func(w world) {
		m := w.machine(1)
		a := m.start()
		m.waitReady(a)
		time.Sleep(time.Until(time.Now().Truncate(10 * time.Second).Add(10 * time.Second))) // the next interval
		m.exercise(a)
		time.Sleep(10 * time.Second)
		info, err := m.client(a).Agent().Metrics()
		if err != nil {
			w.Fatal(err)
		}
		gauges := map[string]float32{}
		samples := map[string]int{}
		for _, g := range info.Gauges {
			gauges[g.Name] = g.Value
		}
		for _, s := range info.Samples {
			samples[s.Name+s.Labels["method"]+s.Labels["path"]] = s.Count
		}
		if gauges["consul.runtime.num_goroutines"] < 10 || gauges["consul.raft.applied_index"] < 5 ||
			gauges["consul.raft.last_index"] < 5 {
			w.Errorf("Metrics().Gauges = %v, want at least 10 goroutines and raft indexes of at least 5", gauges)
		}
		if samples["consul.kvs.apply"] != 3 || samples["consul.api.httpGETv1_kv_"] != 2 ||
			samples["consul.api.httpPUTv1_catalog_register"] != 1 {
			w.Errorf("Metrics().Samples = %v, want 3 KV applies, 2 KV reads and 1 registration", samples)
		}
		if len(info.Counters) == 0 || info.Points == nil || info.Timestamp == "" {
			w.Errorf("Metrics() = %+v, want counters, non-nil Points and a timestamp", info)
		}
		w.close(a)
	})
}

// TestDocumentationListsAllMetrics compares the table in docs/reference/metrics.md with the code.
func TestDocumentationListsAllMetrics(t *testing.T) {
	b, err := os.ReadFile("../../docs/reference/metrics.md")
	if err != nil {
		t.Fatal(err)
	}
	docRows := regexp.MustCompile("(?m)^\\| `consul_.*$").FindAllString(string(b), -1)
	inWorld(t, func(w world) {
		var rows []string
		rolesByRow := map[string]string{}
		for i, role := range []string{"server", "client"} {
			a := w.machine(i + 1).start(func(c *config.Config) {
				if role == "client" {
					c.Server, c.BootstrapExpect = false, 0
				} else {
					withScheduledSnapshots(c)
				}
			})
			for _, d := range a.Metrics().Definitions() {
				row := fmt.Sprintf("| `%s` | %s | %s | %s", d.Prometheus(), d.Kind, strings.Join(d.Labels, ", "), d.Help)
				rolesByRow[row] += role
			}
			w.close(a)
		}
		for row, role := range rolesByRow {
			if role == "serverclient" {
				role = "all"
			}
			rows = append(rows, row+" | "+role+" |")
		}
		slices.Sort(rows)
		if !slices.Equal(rows, docRows) {
			w.Errorf("docs/reference/metrics.md lists:\n%s\nwant:\n%s", strings.Join(docRows, "\n"), strings.Join(rows, "\n"))
		}
	})
}
