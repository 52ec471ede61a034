package meter

import (
	"testing"
	"time"

	"tribune/scenarios/spec/measure"
)

func TestWatchDelay(t *testing.T) {
	const s = time.Second
	// write returns a write that takes a second.
	write := func(value string, acknowledged time.Duration) Write {
		return Write{Value: value, Call: acknowledged - s, Return: acknowledged, Acknowledged: true}
	}
	a := write("a", 10*s)
	b := write("b", 12*s)
	timedOut := Write{Value: "x", Call: 1 * s, Return: 2 * s}
	for name, c := range map[string]struct {
		writes    []Write
		responses []keyView
		want      string // "": not measured
	}{
		"before the acknowledgment":   {[]Write{a}, []keyView{{"a", 9 * s}}, "0 s"},
		"late":                        {[]Write{a}, []keyView{{"", 0}, {"a", 13 * s}}, "3 s"},
		"a value is skipped":          {[]Write{a, b}, []keyView{{"b", 14 * s}}, "4 s"},
		"an old value is under way":   {[]Write{a, b}, []keyView{{"a", 13 * s}, {"b", 20 * s}}, "8 s"},
		"an old value is repeated":    {[]Write{a, b}, []keyView{{"a", 10 * s}, {"a", 14 * s}}, "≥ 48 s"},
		"no response":                 {[]Write{a}, nil, "≥ 50 s"},
		"a late delete":               {[]Write{a, write("", 12*s)}, []keyView{{"a", 10 * s}, {"", 17 * s}}, "5 s"},
		"a delete of nothing":         {[]Write{write("", 12*s)}, []keyView{{"", 0}}, "0 s"},
		"a delete undoes the write":   {[]Write{a, write("", 12*s)}, []keyView{{"", 0}}, "1 s"},
		"a timed-out write overtakes": {[]Write{timedOut, a}, []keyView{{"x", 11 * s}}, "1 s"},
		"a timed-out write precedes":  {[]Write{timedOut, a}, []keyView{{"x", 3 * s}, {"x", 11 * s}}, "≥ 50 s"},
		"no acknowledgment":           {[]Write{timedOut}, nil, ""},
		"after the fault phase":       {[]Write{write("a", 40*s)}, nil, ""},
	} {
		watch := &Watch{Client: "w1"}
		for _, r := range c.responses {
			watch.See(r.since, r.value)
		}
		m := New(nil, nil)
		m.Heal(30 * s)
		m.AddWatch(60*s, watch, c.writes)
		var got string
		if v, measured := m.values[key{name: measure.WatchDelay}]; measured {
			got = v.String()
		}
		if got != c.want {
			t.Errorf("%s: watch_delay after AddWatch() = %q, want %q", name, got, c.want)
		}
	}
}
