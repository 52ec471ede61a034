package detrt

import "tribune/sim/detrt/overlay"

// statistics has the patches for the statistics that a program reads about its memory, garbage collections and
// threads. All nodes share one heap, and collections take real time, so the patches give nodes zeros. Otherwise,
// programs that publish these statistics would send different responses in runs with the same seed.
var statistics = []overlay.Patch{{
	Name: "statistics-memory",
	Why:  "runtime.ReadMemStats reports the heap of all nodes, and real times",
	File: "runtime/mstats.go",
	Old: `func ReadMemStats(m *MemStats) {
`,
	New: `func ReadMemStats(m *MemStats) {
	if simHidesStatistics("runtime.ReadMemStats") {
		*m = MemStats{}
		return
	}
`,
}, {
	Name: "statistics-collections",
	Why:  "debug.ReadGCStats reports real times",
	File: "runtime/mstats.go",
	Old: `func readGCStats(pauses *[]uint64) {
`,
	New: `func readGCStats(pauses *[]uint64) {
	if simHidesStatistics("runtime/debug.ReadGCStats") {
		*pauses = (*pauses)[:3] // time of the last collection, number of collections, total pause time
		clear(*pauses)
		return
	}
`,
}, {
	Name: "statistics-metrics",
	Why:  "package runtime/metrics reports the heap of all nodes, and real times",
	File: "runtime/metrics.go",
	Old: `	readMetricsLocked(samplesp, len, cap)
	metricsUnlock()
`,
	New: `	readMetricsLocked(samplesp, len, cap)
	metricsUnlock()
	if simHidesStatistics("runtime/metrics.Read") {
		simClearMetrics(unsafe.Slice((*metricSample)(samplesp), len))
	}
`,
}, {
	Name: "statistics-threads",
	Why:  "the real process has as many threads as it happened to need",
	File: "runtime/mprof.go",
	Old: `func ThreadCreateProfile(p []StackRecord) (n int, ok bool) {
`,
	New: `func ThreadCreateProfile(p []StackRecord) (n int, ok bool) {
	if simHidesStatistics("runtime.ThreadCreateProfile") {
		return 0, true
	}
`,
}}
