package metrics

import (
	"cmp"
	"log/slog"
	"sync"
	"sync/atomic"

	gometrics "github.com/hashicorp/go-metrics"
	"github.com/hashicorp/go-metrics/datadog"
)

// dogStatsd sends metrics to a DogStatsD server once its address resolves. The host name may be one that
// only this agent's DNS server resolves, so a failed lookup must not prevent startup. (The sinks for statsd and
// statsite retry by themselves.)
type dogStatsd struct {
	push   Push
	sink   atomic.Pointer[datadog.DogStatsdSink] // nil until connect succeeds
	warned sync.Once
}

// connect opens the sink if one is configured and not yet open.
func (d *dogStatsd) connect() {
	if d.push.DogStatsd == "" || d.sink.Load() != nil {
		return
	}
	log := cmp.Or(d.push.Logger, slog.Default()).With("address", d.push.DogStatsd)
	sink, err := datadog.NewDogStatsdSink(d.push.DogStatsd, "") // the server adds the host name
	if err != nil {
		d.warned.Do(func() { log.Warn("cannot reach telemetry.dogstatsd_addr, retrying", "error", err) })
		return
	}
	sink.SetTags(d.push.Tags)
	d.sink.Store(sink)
	log.Info("sending metrics to DogStatsD")
}

func (d *dogStatsd) route([]string, []gometrics.Label) gometrics.MetricSink {
	if sink := d.sink.Load(); sink != nil {
		return sink
	}
	return &gometrics.BlackholeSink{}
}
