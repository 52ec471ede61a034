package levels

import "time"

// Deprecated: Use [Watch.Sample].
func (w *Watch) Look(now time.Duration, injected bool) { w.Sample(now, injected) }

// Deprecated: Use [Watch.Released].
func (w *Watch) Back(r *Levels) (bool, string) { return w.Released(r) }

// Deprecated: Use [Watch.MeasureMemory].
func (w *Watch) Weigh(drop func(), live func() uint64) Memory { return w.MeasureMemory(drop, live) }

// Deprecated: Use [DescribeKind].
func One(kind string) string { return DescribeKind(kind) }

// Deprecated: Use [DescribeLeaks].
func Higher(start, end map[string]Level, servers, agents int) string {
	return DescribeLeaks(start, end, servers, agents)
}
