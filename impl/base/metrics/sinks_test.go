package metrics

import (
	"bytes"
	"io"
	"log/slog"
	"net"
	"strings"
	"testing"
	"time"
)

import gometrics "github.com/hashicorp/go-metrics"

func TestUserInputDoesNotAppearInMetricNames(t *testing.T) {
	r := New()
	if err := r.CollectProcess(Push{}); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"secret", "secret@v1.2+3", "secret\xe9"} {
		gometrics.IncrCounter([]string{"serf", "events", name}, 1)
		gometrics.IncrCounter([]string{"serf", "queries", name}, 1)
		gometrics.AddSample([]string{"raft", "replication", "heartbeat", name}, 1)
	}
	gometrics.AddSampleWithLabels([]string{"raft", "replication", "heartbeat"}, 1,
		[]gometrics.Label{{Name: "peer_id", Value: "p"}})
	r.Gauge("members", "members", Labels{"network": "lan"}, func() float64 { return 3 })
	for want, write := range map[string]func(io.Writer) error{
		`consul_raft_replication_heartbeat_count{peer_id="p"} 1`: r.WriteText,
		"[G] 'consul.members.lan': 3.000\n":                      r.Dump,
	} {
		var b strings.Builder
		if err := write(&b); err != nil || strings.Contains(b.String(), "secret") || !strings.Contains(b.String(), want) {
			t.Errorf("WriteText() or Dump() = %v, wrote:\n%s\nwant %q and no name with \"secret\"", err, &b, want)
		}
	}
}

func TestDogStatsdAddressIsRetried(t *testing.T) {
	var log bytes.Buffer
	r := New()
	r.Gauge("members", "members", nil, func() float64 { return 3 })
	push := Push{DogStatsd: "127.0.0.1:99999", Logger: slog.New(slog.NewTextHandler(&log, nil))}
	if err := r.CollectProcess(push); err != nil {
		t.Fatalf("CollectProcess() with an address that does not resolve = %v, want nil", err)
	}
	r.PushGauges()
	if n := strings.Count(log.String(), "retrying"); n != 1 {
		t.Errorf("log has %d warnings about retrying, want 1:\n%s", n, &log)
	}

	server, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	r.process.Load().dogstatsd.push.DogStatsd = server.LocalAddr().String() // as if the address resolved now
	r.PushGauges()
	if err := server.SetReadDeadline(time.Now().Add(time.Minute)); err != nil {
		t.Fatal(err)
	}
	for b := make([]byte, 65536); !bytes.Contains(b, []byte("consul.members:3|g")); {
		if _, _, err := server.ReadFrom(b); err != nil {
			t.Fatalf("ReadFrom() after PushGauges() = %v, want a datagram with consul.members:3|g", err)
		}
	}
}
