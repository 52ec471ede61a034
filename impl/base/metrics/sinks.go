package metrics

import (
	"slices"
	"strings"
	"time"

	gometrics "github.com/hashicorp/go-metrics"
)

// blockedPrefixes lists the metrics of libraries whose names end in the name of an event or query, or the
// ID of a server. Such names are unbounded and may be invalid. Each also exists without the suffix.
func blockedPrefixes() []string {
	return []string{
		Prefix + ".serf.events.",
		Prefix + ".serf.queries.",
		Prefix + ".raft.replication.heartbeat.",
		Prefix + ".raft.replication.installSnapshot.",
		Prefix + ".raft.replication.appendEntries.rpc.",
		Prefix + ".raft.replication.appendEntries.logs.",
	}
}

// peerExpiry is the time without updates after which the series about a raft peer are dropped. Servers get
// replaced, so these series would otherwise accumulate.
const peerExpiry = time.Hour

// router is a sink that passes each value to the sink that it selects by the key and the labels.
type router func([]string, []gometrics.Label) gometrics.MetricSink

func (r router) EmitKey(key []string, v float32)     { r(key, nil).EmitKey(key, v) }
func (r router) SetGauge(key []string, v float32)    { r(key, nil).SetGauge(key, v) }
func (r router) IncrCounter(key []string, v float32) { r(key, nil).IncrCounter(key, v) }
func (r router) AddSample(key []string, v float32)   { r(key, nil).AddSample(key, v) }

func (r router) SetGaugeWithLabels(key []string, v float32, labels []gometrics.Label) {
	r(key, labels).SetGaugeWithLabels(key, v, labels)
}

func (r router) IncrCounterWithLabels(key []string, v float32, labels []gometrics.Label) {
	r(key, labels).IncrCounterWithLabels(key, v, labels)
}

func (r router) AddSampleWithLabels(key []string, v float32, labels []gometrics.Label) {
	r(key, labels).AddSampleWithLabels(key, v, labels)
}

// byPeer returns a sink that separates the series about raft peers from all others.
func byPeer(peers, others gometrics.MetricSink) router {
	return func(_ []string, labels []gometrics.Label) gometrics.MetricSink {
		if slices.ContainsFunc(labels, func(l gometrics.Label) bool { return l.Name == "peer_id" }) {
			return peers
		}
		return others
	}
}

// withoutAgentMetrics returns a sink for libraries that drops the metrics that the agent also emits, so that they
// are not counted twice.
func (r *Registry) withoutAgentMetrics(sink gometrics.MetricSink) router {
	return func(key []string, _ []gometrics.Label) gometrics.MetricSink {
		if r.defines(strings.Join(key, ".")) {
			return &gometrics.BlackholeSink{}
		}
		return sink
	}
}
