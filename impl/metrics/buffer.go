package metrics

import (
	"context"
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
	sink    gometrics.MetricSink
	begun   chan struct{} // receives when the first value is added
	cancel  context.CancelFunc
	flusher sync.WaitGroup

	flushMu sync.Mutex // keeps the values in order
	spare   []value    // guarded by flushMu

	mu     sync.Mutex
	values []value
}

// value is a call of a sink.
type value struct {
	method func(gometrics.MetricSink, []string, float32, []gometrics.Label)
	key    []string
	number float32
	labels []gometrics.Label
}

// newBuffer returns an empty buffer. The caller must close it.
func newBuffer(sink gometrics.MetricSink) *buffer {
	ctx, cancel := context.WithCancel(context.Background())
	b := &buffer{sink: sink, begun: make(chan struct{}, 1), cancel: cancel}
	b.flusher.Go(func() {
		for {
			select {
			case <-b.begun:
				time.Sleep(bufferDelay)
				b.flush()
			case <-ctx.Done():
				return
			}
		}
	})
	return b
}

// close ends the timed flushes. Later values stay until the buffer is full or flush is called.
func (b *buffer) close() {
	b.cancel()
	b.flusher.Wait()
}

func (b *buffer) add(v value) {
	b.mu.Lock()
	b.values = append(b.values, v)
	n := len(b.values)
	b.mu.Unlock()
	switch {
	case n == 1:
		select {
		case b.begun <- struct{}{}:
		default: // a flush is already due
		}
	case n >= maxBuffered:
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
