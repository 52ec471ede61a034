package outage_test

import (
	"reflect"
	"testing"
	"time"

	"tribune/scenarios/outage"
)

const s = time.Second

func TestOutageByKind(t *testing.T) {
	injections := []outage.Injection{
		{Kind: "pause", Span: outage.Span{From: 10 * s, To: 12 * s}},
		{Kind: "kill", Span: outage.Span{From: 30 * s, To: 31 * s}},
		{Kind: "kill", Span: outage.Span{From: 50 * s, To: 51 * s}},
	}
	leaderless := []outage.Span{{From: 0, To: 2 * s}, {From: 11 * s, To: 16 * s}, {From: 33 * s, To: 34 * s},
		{From: 80 * s, To: 99 * s}}
	writeless := outage.Between([]time.Duration{29 * s, 36 * s, 1 * s, 9 * s, 17 * s, 51 * s, 49 * s}, 55*s)
	got := outage.ByKind(injections, leaderless, writeless)
	if len(got) != 3 || got[0].Kind != outage.All || got[1].Kind != "kill" || got[2].Kind != "pause" {
		t.Fatalf("ByKind() = %+v, want the total, kill and pause", got)
	}
	for i, want := range []struct {
		count         int
		leader, write time.Duration
	}{{3, 5 * s, 8 * s}, {2, 1 * s, 7 * s}, {1, 5 * s, 8 * s}} {
		o := got[i]
		if o.Leaderless.Count != want.count || o.Leaderless.Max != want.leader || o.Writeless.Max != want.write {
			t.Errorf("ByKind()[%d] = %+v, want count %d, a maximum of %v without a leader and %v without a write",
				i, o, want.count, want.leader, want.write)
		}
	}
	if got := outage.ByKind(nil, leaderless, writeless); got != nil {
		t.Errorf("ByKind() without injections = %+v, want nil", got)
	}
}

func TestBetween(t *testing.T) {
	got := outage.Between([]time.Duration{3 * s, 1 * s, 3 * s}, 7*s)
	if want := []outage.Span{{From: 0, To: 1 * s}, {From: 1 * s, To: 3 * s},
		{From: 3 * s, To: 7 * s}}; !reflect.DeepEqual(got, want) {
		t.Errorf("Between() = %v, want %v", got, want)
	}
	if got := outage.Between(nil, 7*s); !reflect.DeepEqual(got, []outage.Span{{From: 0, To: 7 * s}}) {
		t.Errorf("Between(nil, 7s) = %v, want one span from 0 to 7s", got)
	}
}

func TestFindsLongestOutage(t *testing.T) {
	longAttempt := []outage.Span{{From: 0, To: 300}}
	for name, c := range map[string]struct {
		attempts  []outage.Span
		successes []time.Duration
		end       time.Duration
		want      outage.Span
	}{
		"between two writes": {longAttempt, []time.Duration{60, 10, 70}, 90,
			outage.Span{From: 10, To: 60}},
		"after the last success": {longAttempt, []time.Duration{60, 10, 70}, 200,
			outage.Span{From: 70, To: 200}},
		"not before the first success": {longAttempt, []time.Duration{60, 62}, 65,
			outage.Span{From: 62, To: 65}},
		"nothing counts after the end": {longAttempt, []time.Duration{60, 62, 80}, 65,
			outage.Span{From: 62, To: 65}},
		"a success at the end": {longAttempt, []time.Duration{90}, 90, outage.Span{To: 90}},
		"no success":           {longAttempt, nil, 90, outage.Span{To: 90}},
		"no attempt":           {nil, nil, 90, outage.Span{}},
		"a late attempt": {[]outage.Span{{From: 5, To: 10}, {From: 55, To: 60}},
			[]time.Duration{10, 60}, 61, outage.Span{From: 55, To: 60}},
		"a failure, then a success": {[]outage.Span{{From: 5, To: 10}, {From: 20, To: 21},
			{From: 55, To: 60}}, []time.Duration{10, 60}, 61, outage.Span{From: 20, To: 60}},
		"an attempt that overlaps a success": {[]outage.Span{{From: 5, To: 40}, {From: 6, To: 10}},
			[]time.Duration{10}, 50, outage.Span{From: 10, To: 50}},
		"time without attempts after a success does not count": {[]outage.Span{{From: 5, To: 10}, {From: 99, To: 100},
			{From: 101, To: 120}}, []time.Duration{10, 100, 120}, 121, outage.Span{From: 101, To: 120}},
	} {
		if got := outage.Longest(c.attempts, c.successes, c.end); got != c.want {
			t.Errorf("%s: Longest(%v, %v, %v) = %v, want %v", name, c.attempts, c.successes, c.end, got, c.want)
		}
	}
}
