package metrics_test

import (
	"net"
	"regexp"
	"strings"
	"testing"
	"time"

	gometrics "github.com/hashicorp/go-metrics"

	"tribune/impl/base/metrics"
)

func TestProcessAndLibraryMetricsAreIncluded(t *testing.T) {
	r := metrics.New()
	applied := r.Counter("raft.apply", "the agent's own", nil)
	applied.Inc()
	if err := r.CollectProcess(metrics.Push{HostName: "vm.example"}); err != nil {
		t.Fatal(err)
	}
	gometrics.IncrCounter([]string{"raft", "apply"}, 100) // a library's metric with the same name
	gometrics.IncrCounter([]string{"raft", "state", "candidate"}, 1)
	gometrics.AddSample([]string{"raft", "leader", "lastContact"}, 12)
	gometrics.SetGaugeWithLabels([]string{"memberlist", "health", "score"}, 2,
		[]gometrics.Label{{Name: "network", Value: "lan"}})
	got := mustText(t, r)
	for _, want := range []string{
		"\ngo_goroutines ", "\nprocess_resident_memory_bytes ", "\nprocess_open_fds ",
		"\nconsul_raft_apply 1\n", "\nconsul_raft_state_candidate 1\n", "\nconsul_raft_state_follower 0\n",
		"\nconsul_raft_leader_lastContact{quantile=\"0.99\"} 12\n", "\nconsul_memberlist_health_score{network=\"lan\"} 2\n",
	} {
		if !strings.Contains(got, want) {
			t.Errorf("WriteText() =\n%s\nwant it to contain %q", got, want)
		}
	}
	s := mustSummary(t, r)
	values := map[string]float64{}
	for _, g := range s.Gauges {
		values[g.Name+g.Labels["network"]] = g.Value
	}
	for _, c := range append(s.Counters, s.Samples...) {
		values[c.Name] = c.Sum
	}
	for name, want := range map[string]float64{"consul.raft.apply": 1, "consul.raft.leader.lastContact": 12,
		"consul.memberlist.health.scorelan": 2, "consul.vm.example.memberlist.health.scorelan": 2} {
		if values[name] != want {
			t.Errorf("Summary(): %s = %v, want %v", name, values[name], want)
		}
	}
}

func TestMetricsAreSentAsConsulSendsThem(t *testing.T) {
	servers := map[string]net.PacketConn{}
	for _, name := range []string{"statsd", "dogstatsd"} {
		c, err := net.ListenPacket("udp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = c.Close() }()
		servers[name] = c
	}
	r := metrics.New()
	joined := r.Counter("serf.member.join", "members that joined", metrics.Labels{"network": "lan"})
	durations := r.TimesBy("api.http", "request duration", "method")
	r.Gauge("raft.peers", "servers", nil, func() float64 { return 3 })
	err := r.CollectProcess(metrics.Push{Statsd: servers["statsd"].LocalAddr().String(),
		DogStatsd: servers["dogstatsd"].LocalAddr().String(), Tags: []string{"env:test"}, HostName: "vm"})
	if err != nil {
		t.Fatal(err)
	}
	gometrics.IncrCounter([]string{"serf", "member", "join"}, 777) // a library's metric with the same name
	joined.Inc()
	durations("GET").Took(3 * time.Millisecond)
	r.PushGauges()
	gometrics.AddSample([]string{"raft", "leader", "lastContact"}, 12)
	for name, patterns := range map[string][]string{
		"statsd": {`consul\.serf\.member\.join\.lan:1\.0+\|c`, `consul\.api\.http\.GET:3\.0+\|ms`,
			`consul\.vm\.raft\.peers:3\.0+\|g`, `consul\.raft\.leader\.lastContact:12\.0+\|ms`},
		"dogstatsd": {`consul\.serf\.member\.join:1\|c\|#env:test,network:lan`,
			`consul\.api\.http:3\.0+\|ms\|#env:test,method:GET`, `consul\.raft\.peers:3\|g\|#env:test`,
			`consul\.raft\.leader\.lastContact:12\.0+\|ms`},
	} {
		received := ""
		missing := func() string {
			for _, want := range patterns {
				if !regexp.MustCompile(want).MatchString(received) {
					return want
				}
			}
			return ""
		}
		if err := servers[name].SetReadDeadline(time.Now().Add(30 * time.Second)); err != nil {
			t.Fatal(err)
		}
		for b := make([]byte, 65536); missing() != ""; {
			n, _, err := servers[name].ReadFrom(b)
			if err != nil {
				t.Fatalf("%s: ReadFrom() = %v; want a line that matches %s, got only:\n%s", name, err, missing(), received)
			}
			received += string(b[:n]) + "\n"
		}
		if strings.Contains(received, "join:777") {
			t.Errorf("%s received:\n%s\nwant only the agent's own consul.serf.member.join", name, received)
		}
	}
}
