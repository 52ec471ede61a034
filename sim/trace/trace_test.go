package trace_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"tribune/sim/trace"
)

func genEvents(t *rapid.T) []trace.Event {
	var at time.Duration
	var events []trace.Event
	name := rapid.SampledFrom([]string{"", "s1", "s2", "c1", "a rather long name"})
	for range rapid.IntRange(0, 200).Draw(t, "events") {
		at += time.Duration(rapid.Int64Range(0, 1e9).Draw(t, "after"))
		events = append(events, trace.Event{
			At: at, Node: name.Draw(t, "node"), Peer: name.Draw(t, "peer"),
			Kind: trace.Kind(rapid.IntRange(int(trace.NetSend), int(trace.NetShortRead)).Draw(t, "kind")),
			Size: rapid.Int64().Draw(t, "size"), Sum: rapid.Uint64().Draw(t, "sum"),
			Text:  rapid.StringN(0, 20, 60).Draw(t, "text"),
			After: time.Duration(rapid.Int64Range(0, 1e9).Draw(t, "in transit")),
		})
	}
	return events
}

func record(events []trace.Event, keep int) (*trace.Recording, []byte) {
	var b bytes.Buffer
	r := trace.NewRecording(&b, keep)
	for _, e := range events {
		r.Record(e)
	}
	_ = r.Flush() // a buffer never fails
	return r, b.Bytes()
}

func readAll(t interface{ Fatal(...any) }, b []byte) []trace.Event {
	var events []trace.Event
	for r := trace.NewReader(bytes.NewReader(b)); ; {
		e, err := r.Next()
		if errors.Is(err, io.EOF) {
			return events
		}
		if err != nil {
			t.Fatal(err)
		}
		events = append(events, e)
	}
}

func TestReaderReturnsRecordedEvents(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		events := genEvents(t)
		r, b := record(events, 10)
		if d := cmp.Diff(events, readAll(t, b)); d != "" {
			t.Fatalf("events read back (-want +got):\n%s", d)
		}
		if d := cmp.Diff(events[max(0, len(events)-10):], r.Recent()); len(events) > 0 && d != "" {
			t.Fatalf("Recent() (-want +got):\n%s", d)
		}
	})
}

func TestFingerprintAndDiffDetectChangedSize(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		events := genEvents(t)
		one, a := record(events, 0)
		two, _ := record(events, 5)
		if one.Fingerprint() != two.Fingerprint() {
			t.Fatalf("Fingerprint() of equal events = %s and %s, want them equal", one.Fingerprint(), two.Fingerprint())
		}
		if len(events) == 0 {
			return
		}
		i := rapid.IntRange(0, len(events)-1).Draw(t, "index")
		changed := append([]trace.Event(nil), events...)
		changed[i].Size++
		other, b := record(changed, 0)
		if other.Fingerprint() == one.Fingerprint() {
			t.Fatalf("Fingerprint() = %s after changing event %d, want a different one", other.Fingerprint(), i)
		}
		index, ea, eb, err := trace.Diff(trace.NewReader(bytes.NewReader(a)), trace.NewReader(bytes.NewReader(b)))
		if err != nil || index != uint64(i) || *ea != events[i] || *eb != changed[i] {
			t.Fatalf("Diff() = %d, %v, %v, %v; want %d, %v, %v", index, ea, eb, err, i, events[i], changed[i])
		}
	})
}

func TestDifference(t *testing.T) {
	hello := trace.Event{At: time.Second, Node: "s1", Kind: trace.Log, Text: "hello"}
	world := trace.Event{At: 2 * time.Second, Node: "s1", Kind: trace.Log, Text: "world"}
	for _, c := range []struct {
		before, after []trace.Event
		want          string
	}{
		{[]trace.Event{hello, world}, []trace.Event{hello, world}, ""},
		{
			[]trace.Event{hello, world},
			[]trace.Event{hello, hello},
			"the first event that differs is number 1:\n  was " + trace.Format(world) + "\n  is  " + trace.Format(hello),
		},
		{
			[]trace.Event{hello},
			nil,
			"the first event that differs is number 0:\n  was " + trace.Format(hello) + "\n  is  the end",
		},
	} {
		_, before := record(c.before, 0)
		_, after := record(c.after, 0)
		if got, err := trace.Difference(bytes.NewReader(before), bytes.NewReader(after)); got != c.want || err != nil {
			t.Errorf("Difference() = %q, %v\nwant %q", got, err, c.want)
		}
	}
}

func TestTruncatedTraceIsError(t *testing.T) {
	_, b := record([]trace.Event{{At: 1, Kind: trace.Log, Node: "s1", Text: "hello"}}, 0)
	for n := range len(b) {
		r := trace.NewReader(bytes.NewReader(b[:n]))
		_, err := r.Next()
		if n == len("tribune trace 2\n") {
			if !errors.Is(err, io.EOF) {
				t.Errorf("Next() of an empty trace = %v, want io.EOF", err)
			}
			continue
		}
		if !errors.Is(err, trace.ErrFormat) {
			t.Errorf("Next() of a trace cut after %d bytes = %v, want ErrFormat", n, err)
		}
	}
}

func TestFormatMatchesLegend(t *testing.T) {
	var lines []string
	for k := trace.NetSend; k <= trace.NetShortRead; k++ {
		lines = append(lines,
			trace.Format(trace.Event{
				At: 1500 * time.Millisecond, Node: "s1", Kind: k, Peer: "s2", Size: 40, Sum: 0xabc, Text: "why",
			}))
		if k != trace.NetSend && !strings.Contains(trace.Legend, k.String()) {
			t.Errorf("Legend does not mention the kind %s", k)
		}
		if parsed, err := trace.ParseKind(k.String()); err != nil || parsed != k {
			t.Errorf("ParseKind(%q) = %v, %v; want %v", k.String(), parsed, err, k)
		}
	}
	got := strings.Join(lines, "\n") + "\n"
	golden := filepath.Join("testdata", "format.golden")
	want, err := os.ReadFile(golden)
	if err != nil {
		t.Fatalf("%v; the formatted trace is\n%s", err, got)
	}
	if d := cmp.Diff(string(want), got); d != "" {
		t.Errorf("formatted trace (-want +got):\n%s", d)
	}
}

func TestFilter(t *testing.T) {
	e := trace.Event{At: 5 * time.Second, Node: "s1", Peer: "s2", Kind: trace.Log}
	for _, c := range []struct {
		filter trace.Filter
		want   bool
	}{
		{trace.Filter{}, true},
		{trace.Filter{Node: "s2"}, true},
		{trace.Filter{Node: "s3"}, false},
		{trace.Filter{Nodes: []string{"s3", "s1"}}, true},
		{trace.Filter{Nodes: []string{"s3", "s4"}}, false},
		{trace.Filter{Kinds: []trace.Kind{trace.Fault, trace.Log}}, true},
		{trace.Filter{Kinds: []trace.Kind{trace.Fault}}, false},
		{trace.Filter{From: 5 * time.Second, To: 6 * time.Second}, true},
		{trace.Filter{To: 5 * time.Second}, false},
	} {
		if got := c.filter.Match(e); got != c.want {
			t.Errorf("%+v: Match() = %t, want %t", c.filter, got, c.want)
		}
	}
	world := trace.Filter{Node: "-"}
	worldEvent := e
	worldEvent.Node, worldEvent.Peer = "", ""
	if !world.Match(worldEvent) || world.Match(e) || (trace.Filter{Node: "s1"}).Match(worldEvent) {
		t.Errorf("Filter{Node: -} matches an event without a node: %t, an event of s1: %t; "+
			"Filter{Node: s1} matches an event without a node: %t; want true, false, false",
			world.Match(worldEvent), world.Match(e), trace.Filter{Node: "s1"}.Match(worldEvent))
	}
}

// TestFilterFindsFaultsOfNode checks that a node's name selects the faults whose text contains it as a whole word.
func TestFilterFindsFaultsOfNode(t *testing.T) {
	for text, want := range map[string]bool{
		"the network cuts s1 off from the other nodes":     true,
		"a partition between s2, s1 and s3":                true,
		"over: the link from s2 to s1 is cut, on elected":  true,
		"the network cuts s11 off from the other nodes":    false,
		"the network cuts web-s1 off from the other nodes": false,
	} {
		e := trace.Event{Kind: trace.Fault, Text: text}
		if got := (trace.Filter{Node: "s1"}).Match(e); got != want {
			t.Errorf("Filter{Node: s1}.Match(fault %q) = %t, want %t", text, got, want)
		}
	}
}

func FuzzReader(f *testing.F) {
	_, b := record([]trace.Event{
		{At: 1, Kind: trace.Log, Node: "s1", Text: "hello"}, {At: 2, Kind: trace.Fault, Node: "s1"},
	}, 0)
	f.Add(b)
	f.Add([]byte("tribune trace 2\n"))
	f.Fuzz(func(t *testing.T, b []byte) {
		var events []trace.Event
		for r := trace.NewReader(bytes.NewReader(b)); ; {
			e, err := r.Next()
			if err != nil {
				if err != io.EOF && !errors.Is(err, trace.ErrFormat) {
					t.Errorf("Next() = %v, want io.EOF or ErrFormat", err)
				}
				break
			}
			events = append(events, e)
		}
		_, rewritten := record(events, 0)
		if d := cmp.Diff(events, readAll(t, rewritten)); d != "" {
			t.Errorf("events read back (-want +got):\n%s", d)
		}
	})
}

func TestTruncatedEventIsNotEOF(t *testing.T) {
	_, whole := record([]trace.Event{{At: 1, Kind: trace.Log, Node: "s1", Text: "hello"}}, 0)
	for n := len("tribune trace 2\n") + 1; n < len(whole); n++ {
		if _, err := trace.NewReader(bytes.NewReader(whole[:n])).Next(); errors.Is(err, io.EOF) {
			t.Errorf("Next() of a trace cut after %d bytes = %v, want an error other than io.EOF", n, err)
		}
		cut := trace.NewReader(bytes.NewReader(whole[:n]))
		if _, _, _, err := trace.Diff(cut, trace.NewReader(bytes.NewReader(whole))); !errors.Is(err, trace.ErrFormat) {
			t.Errorf("Diff() of a trace cut after %d bytes = %v, want ErrFormat", n, err)
		}
	}
}

func TestOversizedAndMultilineTexts(t *testing.T) {
	_, b := record([]trace.Event{
		{At: 1, Kind: trace.Log, Text: strings.Repeat("x", 3<<20)}, {At: 2, Kind: trace.Log, Text: "a\nb\r"},
	}, 0)
	events := readAll(t, b)
	if len(events) != 2 || events[1].Text != "a\nb\r" {
		t.Fatalf("read %d events, want 2, the second with its line breaks", len(events))
	}
	if line := trace.Format(events[1]); strings.ContainsAny(line, "\n\r") {
		t.Errorf("Format() = %q, want a single line", line)
	}
}

func TestJSONMatchesLegend(t *testing.T) {
	e := trace.Event{
		At: 1500 * time.Millisecond, Node: "s1", Kind: trace.NetDeliver, Peer: "s2", Size: 40, Sum: 1<<63 + 1,
		After: time.Millisecond, Text: "tcp \"x\"\n",
	}
	got, err := trace.JSON(e)
	if err != nil {
		t.Fatal(err)
	}
	want := `{"at":1500000000,"node":"s1","kind":"deliver","peer":"s2","size":40,` +
		`"sum":"8000000000000001","after":1000000,"text":"tcp \"x\"\n"}`
	if string(got) != want {
		t.Errorf("JSON() = %s\nwant %s", got, want)
	}
	var fields map[string]any
	if err := json.Unmarshal(got, &fields); err != nil {
		t.Fatal(err)
	}
	for name := range fields {
		if !strings.Contains(trace.JSONLegend, "\n  "+name+" ") {
			t.Errorf("JSONLegend does not list the field %s", name)
		}
	}
	if got, _ := trace.JSON(trace.Event{Kind: trace.Fault}); string(got) != `{"at":0,"kind":"fault"}` {
		t.Errorf("JSON() of an event with only a kind = %s, want only at and kind", got)
	}
}
