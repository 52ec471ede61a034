package metrics

import (
	"slices"
	"time"
)

import gometrics "github.com/hashicorp/go-metrics"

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

// router is a sink that passes each value to the sink that it selects by the labels.
type router func([]gometrics.Label) gometrics.MetricSink

func (r router) EmitKey(key []string, v float32)     { r(nil).EmitKey(key, v) }
func (r router) SetGauge(key []string, v float32)    { r(nil).SetGauge(key, v) }
func (r router) IncrCounter(key []string, v float32) { r(nil).IncrCounter(key, v) }
func (r router) AddSample(key []string, v float32)   { r(nil).AddSample(key, v) }

func (r router) SetGaugeWithLabels(key []string, v float32, labels []gometrics.Label) {
	r(labels).SetGaugeWithLabels(key, v, labels)
}

func (r router) IncrCounterWithLabels(key []string, v float32, labels []gometrics.Label) {
	r(labels).IncrCounterWithLabels(key, v, labels)
}

func (r router) AddSampleWithLabels(key []string, v float32, labels []gometrics.Label) {
	r(labels).AddSampleWithLabels(key, v, labels)
}

// byPeer returns a sink that separates the series about raft peers from all others.
func byPeer(peers, others gometrics.MetricSink) router {
	return func(labels []gometrics.Label) gometrics.MetricSink {
		if slices.ContainsFunc(labels, func(l gometrics.Label) bool { return l.Name == "peer_id" }) {
			return peers
		}
		return others
	}
}
