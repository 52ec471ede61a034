package checker

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// keeping returns the check of a log that drops old messages.
func keeping(r Retention) func(Run) Result {
	return logWith(LogRules{DropsOld: true, Retention: r, Size: valueSize})
}

func valueSize(value string) int { return len(value) }

// withClocks returns a check for runs with the given clocks.
func withClocks(clocks Clocks, check func(Run) Result) func(Run) Result {
	return func(r Run) Result {
		r.Clocks = clocks
		return check(r)
	}
}

// subscription returns the only response of a stream of a node, which is opened by operation i of a test.
func subscription(i int, node string, from int64, items ...Item) Op {
	o := deliver(from, items...)
	o.ServedBy = node
	o.Delivery.Number = 100 + i
	o.Delivery.Opened = time.Duration(10*i) * time.Second
	return o
}

func compactedStream(from int64) Op {
	o := failed(deliver(from))
	o.Compacted = true
	return o
}

func TestRetention(t *testing.T) {
	add := func(value string, offset int64) Op { return op(Append, value, offset) }
	toOtherLog := func(o Op) Op {
		o.Key = "y"
		return o
	}
	a, c := item("a", 0), item("c", 4)
	// In each, b is gone after 25 s, when the log has one newer message.
	after := func(last Op) []Op { return ops(add("a", 0), add("b", 2), add("c", 4), last) }
	skipped := after(deliver(0, c))
	dropped := want("message dropped too early [3 1]")

	run(t, keeping(Retention{Age: time.Hour}), map[string]test{
		"skipped at the start": {skipped, dropped},
		"skipped later":        {after(deliver(0, a, c)), dropped},
		"skipped, but still there": {append(after(subscription(3, "n", 0, a, c)), subscription(4, "n", 2, item("b", 2))),
			want("gap in a stream [3 1]")},
		"not requested":            {after(deliver(3, c)), nil},
		"refused":                  {after(compactedStream(2)), dropped},
		"refused between offsets":  {after(compactedStream(3)), dropped},
		"refused after a delivery": {ops(add("a", 0), add("b", 1), deliver(0, a), compactedStream(0)), dropped},
		"refused before the first": {ops(add("b", 2), compactedStream(0)), nil},
		"without an offset": {ops(add("b", -1), add("c", -1), complete(deliver(0, c))),
			want("message dropped too early [2 0]")},
		"not acknowledged": {ops(unknown(add("b", -1)), add("c", -1), complete(deliver(0, c))), nil},
	})
	for retention, anomalies := range map[Retention][]string{
		{Age: 25 * time.Second}:       nil,
		{Age: 26 * time.Second}:       dropped,
		{Messages: 1}:                 nil,
		{Messages: 2}:                 dropped,
		{Bytes: 1}:                    nil,
		{Bytes: 2}:                    dropped,
		{Age: time.Hour, Messages: 1}: nil,
	} {
		run(t, keeping(retention), map[string]test{retention.String(): {skipped, anomalies}})
	}
	run(t, keeping(Retention{Messages: 2}), map[string]test{
		"an unknown append may count": {append(ops(unknown(add("d", 0))), skipped...), nil},
		"a failed one does not":       {append(ops(failed(add("d", 0))), skipped...), want("message dropped too early [4 2]")},
		"nor one to another log": {ops(add("b", 2), toOtherLog(add("d", 0)), add("c", 4), deliver(0, c)),
			want("message dropped too early [3 0]")},
	})
	jump := Clocks{Jumps: []Jump{{At: 20 * time.Second, By: time.Hour}}}
	run(t, withClocks(jump, keeping(Retention{Age: time.Hour})), map[string]test{"a clock has jumped": {skipped, nil}})
}

func TestRetentionThatIsNotStated(t *testing.T) {
	// history returns a run in which a stream skips the first message, after some more have been appended.
	history := func(pause time.Duration, value string, logs ...string) Run {
		all := ops(op(Append, value, 0))
		for i, log := range logs {
			o := op(Append, fmt.Sprint("v", i), int64(i+1))
			o.Key = log
			all = append(all, o)
		}
		r := timed(append(all, deliver(0, item("v0", 1))))
		for i := range r.History {
			r.History[i].Call = time.Duration(i) * pause
			r.History[i].Return = time.Duration(i) * pause
		}
		return r
	}
	const text = "client 0's watch x on  at 0.200 s skipped the message of client 0's append x=a on  at 0.000 s, although that was " +
		"at most 0.200 s old and among the last 2 (3 bytes), and the log must keep 1s or 5 messages or 256 bytes; if it keeps less, " +
		"give the Log its limits, as in Retention: harness.Retention{Age: 200 * time.Millisecond, Messages: 1}"
	for name, c := range map[string]struct {
		run  Run
		want string
	}{
		"at once":                 {history(100*time.Millisecond, "a", "x"), text},
		"after a second":          {history(500*time.Millisecond, "a", "x"), ""},
		"pushed out":              {history(time.Millisecond, "a", "x", "x", "x", "x", "x"), ""},
		"pushed out by other log": {history(time.Millisecond, "a", "x", "y", "y", "y", "y"), ""},
		"too large":               {history(time.Millisecond, strings.Repeat("a", 300), "x"), ""},
	} {
		got := ""
		if anomalies := keeping(Retention{})(c.run).Anomalies; len(anomalies) > 0 {
			got = anomalies[0].Text
		}
		if got != c.want {
			t.Errorf("%s: first anomaly = %q, want %q", name, got, c.want)
		}
	}
}

func TestOnlyTheSameNodeShowsThatAMessageWasKept(t *testing.T) {
	a, c := item("a", 0), item("c", 2)
	readFrom := func(node string) []Op {
		return ops(op(Append, "a", 0), op(Append, "b", 1), op(Append, "c", 2),
			subscription(3, "leader", 1, c), subscription(4, node, 0, a, c))
	}
	run(t, keeping(Retention{Messages: 1}), map[string]test{
		"a follower is behind the retention": {readFrom("follower"), nil},
		"the node has an older message":      {readFrom("leader"), want("stream that starts too late [3 1]")},
	})
}

func TestAnomaliesThatARetentionWouldExplainSaySo(t *testing.T) {
	a, b, c := item("a", 0), item("b", 1), item("c", 2)
	after := func(reads ...Op) []Op {
		return append(ops(op(Append, "a", 0), op(Append, "b", 1), op(Append, "c", 2)), reads...)
	}
	for name, c := range map[string]struct {
		history []Op
		want    bool
	}{
		"the oldest is lost":        {after(complete(deliver(0, b, c))), true},
		"a later one is lost":       {after(complete(deliver(0, a, c))), false},
		"refused":                   {after(compactedStream(0)), true},
		"one node lacks the oldest": {after(complete(subscription(3, "m", 0, a, b, c)), complete(subscription(4, "n", 0, c))), true},
		"the node has it later":     {after(subscription(3, "n", 0, c), complete(subscription(4, "n", 0, a, b, c))), false},
	} {
		got := Log(timed(c.history), LogRules{}).Anomalies
		if len(got) != 1 || strings.HasSuffix(got[0].Text, retentionHint) != c.want {
			t.Errorf("%s: anomalies = %+v, want one; with the hint: %t", name, got, c.want)
		}
	}
}

func TestErrorOfClocks(t *testing.T) {
	const s = time.Second
	for name, c := range map[string]struct {
		clocks Clocks
		want   time.Duration
	}{
		"exact":       {Clocks{}, 0},
		"skew":        {Clocks{Skew: s}, 2 * s},
		"jumps":       {Clocks{Jumps: []Jump{{s, 3 * s}, {2 * s, -4 * s}, {101 * s, 5 * s}}}, 7 * s},
		"past drift":  {Clocks{Drifts: []Drift{{Period{10 * s, 20 * s}, 0.5}}}, 5 * s},
		"drift":       {Clocks{Drifts: []Drift{{Period{90 * s, 200 * s}, 1.5}}}, 5 * s},
		"later drift": {Clocks{Drifts: []Drift{{Period{110 * s, 200 * s}, 1.5}}}, 0},
	} {
		if got := c.clocks.maxError(100 * s); got != c.want {
			t.Errorf("%s: maxError(100s) = %v, want %v", name, got, c.want)
		}
	}
}

// BenchmarkLongLog checks a log that keeps 100 messages, and has a stream from its start after every tenth append.
func BenchmarkLongLog(b *testing.B) {
	for _, messages := range []int64{10_000, 40_000} {
		var history []Op
		for offset := range messages {
			history = append(history, op(Append, fmt.Sprint("v", offset), offset))
			if oldest := max(0, offset-99); offset%10 == 0 {
				history = append(history, subscription(len(history), "n", 0, item(fmt.Sprint("v", oldest), oldest)))
			}
		}
		r := timed(history)
		b.Run(fmt.Sprint(messages), func(b *testing.B) {
			for b.Loop() {
				if got := keeping(Retention{Messages: 100})(r).Anomalies; len(got) > 0 {
					b.Fatalf("anomalies = %+v, want none", got)
				}
			}
		})
	}
}
