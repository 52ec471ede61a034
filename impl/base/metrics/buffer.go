package metrics

import (
	"sync"
	"time"

	gometrics "github.com/hashicorp/go-metrics"
)

// raft reports about twenty values for each write, and the sinks of go-metrics take microseconds for each, mostly in
// cache misses. A buffer takes that out of the path of a write, and passes the values on together.
const (
	bufferDelay = 50 * time.Millisecond
	maxBuffered = 4096 // values; whoever adds the last one flushes
)

// buffer is a sink that delays values for at most bufferDelay. Callers must not change keys or labels afterwards.
type buffer struct {
	sink     gometrics.MetricSink
	flushers sync.WaitGroup // each flushes once, after bufferDelay

	flushMu sync.Mutex // keeps the values in order
	spare   []value    // guarded by flushMu

	mu     sync.Mutex
	values []value
	closed bool
}

// value is a call of a sink.
type value struct {
	method func(gometrics.MetricSink, []string, float32, []gometrics.Label)
	key    []string
	number float32
	labels []gometrics.Label
}

// close waits for the delayed flushes. Later values stay until the buffer is full or flush is called.
func (b *buffer) close() {
	b.mu.Lock()
	b.closed = true
	b.mu.Unlock()
	b.flushers.Wait()
}

func (b *buffer) add(v value) {
	b.mu.Lock()
	b.values = append(b.values, v)
	n := len(b.values)
	if n == 1 && !b.closed {
		b.flushers.Go(func() {
			time.Sleep(bufferDelay)
			b.flush()
		})
	}
	b.mu.Unlock()
	if n >= maxBuffered {
		b.flush()
	}
}

// flush passes all values to the sink.
func (b *buffer) flush() {
	b.flushMu.Lock()
	defer b.flushMu.Unlock()
	b.mu.Lock()
	values := b.values
	b.values = b.spare
	b.mu.Unlock()
	for _, v := range values {
		v.method(b.sink, v.key, v.number, v.labels)
	}
	clear(values)
	b.spare = values[:0]
}

func (b *buffer) EmitKey(key []string, v float32)     { b.sink.EmitKey(key, v) }
func (b *buffer) SetGauge(key []string, v float32)    { b.SetGaugeWithLabels(key, v, nil) }
func (b *buffer) IncrCounter(key []string, v float32) { b.IncrCounterWithLabels(key, v, nil) }
func (b *buffer) AddSample(key []string, v float32)   { b.AddSampleWithLabels(key, v, nil) }

func (b *buffer) SetGaugeWithLabels(key []string, v float32, labels []gometrics.Label) {
	b.add(value{gometrics.MetricSink.SetGaugeWithLabels, key, v, labels})
}

func (b *buffer) IncrCounterWithLabels(key []string, v float32, labels []gometrics.Label) {
	b.add(value{gometrics.MetricSink.IncrCounterWithLabels, key, v, labels})
}

func (b *buffer) AddSampleWithLabels(key []string, v float32, labels []gometrics.Label) {
	b.add(value{gometrics.MetricSink.AddSampleWithLabels, key, v, labels})
}
