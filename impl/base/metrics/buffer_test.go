package metrics

import (
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	gometrics "github.com/hashicorp/go-metrics"
)

// gaugeLog is a sink that keeps the values of gauges.
type gaugeLog struct {
	gometrics.BlackholeSink
	mu     sync.Mutex
	values []float32
}

func (l *gaugeLog) SetGaugeWithLabels(_ []string, v float32, _ []gometrics.Label) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.values = append(l.values, v)
}

func TestBufferPassesAllValuesOnInOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log gaugeLog
		var want []float32
		b := &buffer{sink: &log}
		for _, count := range []int{1, 3, maxBuffered, 2*maxBuffered + 1} {
			for range count {
				want = append(want, float32(len(want)))
				b.SetGauge([]string{"a"}, want[len(want)-1])
			}
			time.Sleep(bufferDelay)
			synctest.Wait()
			if !slices.Equal(log.values, want) {
				t.Fatalf("%v after %d more values the sink has %d, want %d in order", bufferDelay, count, len(log.values), len(want))
			}
		}
		b.SetGauge([]string{"a"}, -1)
		if b.close(); len(log.values) != len(want)+1 {
			t.Errorf("after close the sink has %d values, want all %d", len(log.values), len(want)+1)
		}
	})
}
