package metrics

import (
	"runtime"
	"runtime/debug"
	goruntime "runtime/metrics"
)

// Process adds the metrics of the Go runtime, which all agents of a process share, and the
// agent's version.
func (r *Registry) Process(version string) {
	one := func() float64 { return 1 }
	r.Gauge("version", "1, with the version of the agent as a label", Labels{"version": version, "pre_release": ""}, one)
	r.Gauge("runtime.num_goroutines", "goroutines of the process", nil, func() float64 {
		return float64(runtime.NumGoroutine())
	})
	for _, g := range []struct{ name, help, source string }{
		{"runtime.alloc_bytes", "bytes of allocated heap objects", "/memory/classes/heap/objects:bytes"},
		{"runtime.sys_bytes", "bytes of memory obtained from the operating system",
			"/memory/classes/total:bytes"},
		// The runtime packs tiny objects into 16-byte blocks. The next three metrics count each block as one object.
		{"runtime.heap_objects", "objects on the heap", "/gc/heap/objects:objects"},
		{"runtime.malloc_count", "objects that were ever allocated on the heap", "/gc/heap/allocs:objects"},
		{"runtime.free_count", "objects that were ever freed on the heap", "/gc/heap/frees:objects"},
		{"runtime.total_gc_runs", "garbage collections", "/gc/cycles/total:gc-cycles"},
	} {
		r.Gauge(g.name, g.help, nil, func() float64 { return readRuntimeMetric(g.source) })
	}
	r.Gauge("runtime.total_gc_pause_ns", "nanoseconds for which garbage collections stopped the process", nil,
		func() float64 {
			var s debug.GCStats
			debug.ReadGCStats(&s) // runtime/metrics has only a histogram
			return float64(s.PauseTotal)
		})
}

// readRuntimeMetric returns a metric of the Go runtime, which must be of kind uint64.
func readRuntimeMetric(name string) float64 {
	s := []goruntime.Sample{{Name: name}}
	goruntime.Read(s)
	return float64(s[0].Value.Uint64())
}
