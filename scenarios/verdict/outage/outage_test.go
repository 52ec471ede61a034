package outage_test

import (
	"reflect"
	"testing"
	"time"

	"tribune/scenarios/verdict/outage"
)

const s = time.Second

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
