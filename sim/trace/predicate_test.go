package trace_test

import (
	"errors"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"tribune/sim/trace"
)

func TestPredicate(t *testing.T) {
	const number = 500
	e := trace.Event{
		At: 12500 * time.Millisecond, Node: "s2", Peer: "s3", Kind: trace.Fault, Size: 1000, Text: `partition (a "bad" one)`,
	}
	for text, want := range map[string]bool{
		"kind=fault": true, "kind!=fault": false, "kind~f.u": true, "kind=log": false,
		"node=s2": true, "node=s3": false, "peer=s3": true, "peer!=s3": false, "node=-": false,
		`text~bad`: true, `text~"^bad"`: false, `text~"\\(a"`: true, `text="partition (a \"bad\" one)"`: true,
		"text=partition": false,
		"at>12s":         true, "at<=12.5s": true, "at>=12.5s": true, "at<12500ms": false, "at=12.5s": true,
		"at!=12.5s": false,
		"size>1000": false, "size>=1000": true, "number=500": true, "number<500": false,
		"kind=log or node=s2": true, "kind=log and node=s2": false, "not kind=log": true, "not not kind=log": false,
		// "and" binds tighter than "or".
		"node=s2 or kind=log and kind=life":   true,
		"(node=s2 or kind=log) and kind=life": false,
		"not (node=s2 and peer=s3)":           false,
		"not node=s1 and peer=s3":             true,
		"  kind = fault  and(node=s2)":        true,
		`kind="fault"`:                        true,
	} {
		p, err := trace.ParsePredicate(text)
		if err != nil {
			t.Errorf("ParsePredicate(%q) failed: %v", text, err)
		} else if got := p(number, e); got != want {
			t.Errorf("predicate %s = %t, want %t", text, got, want)
		}
	}
	noNode, err := trace.ParsePredicate("node=-")
	if err != nil || !noNode(0, trace.Event{}) {
		t.Errorf("ParsePredicate(node=-): error = %v, want a predicate that matches an event without a node", err)
	}
}

func TestPredicateErrorShowsColumn(t *testing.T) {
	for _, c := range []struct {
		text, prefix, reason string // prefix is the text before the error
	}{
		{"", "", "missing"},
		{"kind=falt", "kind=", `unknown kind of event "falt"; want one of send,`},
		{"kind=fault node=s1", "kind=fault ", `unexpected "node"`},
		{"kind=fault and", "kind=fault and", "missing"},
		{"time>5s", "", `unknown field "time"`},
		{"kind", "kind", "kind must be followed by one of"},
		{"kind fault", "kind ", "kind must be followed by one of"},
		{"kind=", "kind=", "must be followed by a value"},
		{"kind==fault", "kind=", "must be followed by a value"},
		{"at>5", "at>", `"5" is not a time`},
		{"at~5s", "at", "at is not a string"},
		{"size>big", "size>", "not a whole number"},
		{"node<s1", "node", "node cannot be ordered"},
		{"text~[", "text~", "error parsing regexp"},
		{`text~"open`, "text~", "not closed"},
		{"not (kind=fault or node=s1", "not ", "not closed"},
		{"kind=fault)", "kind=fault", `unexpected ")"`},
		{"text~ä and kind=x", "text~ä and kind=", `unknown kind of event "x"`},
	} {
		_, err := trace.ParsePredicate(c.text)
		var perr *trace.PredicateError
		if !errors.As(err, &perr) {
			t.Errorf("ParsePredicate(%q) = %v, want a PredicateError", c.text, err)
			continue
		}
		if perr.Column != utf8.RuneCountInString(c.prefix) || !strings.Contains(perr.Reason, c.reason) {
			t.Errorf("ParsePredicate(%q) fails at column %d with %q, want after %q with %q",
				c.text, perr.Column, perr.Reason, c.prefix, c.reason)
		}
	}
	_, err := trace.ParsePredicate("kind=log and size>big")
	if want := "\"big\" is not a whole number\n  kind=log and size>big\n                    ^"; err.Error() != want {
		t.Errorf("ParsePredicate() error:\n%v\nwant:\n%s", err, want)
	}
}

func FuzzPredicate(f *testing.F) {
	for _, seed := range []string{
		"kind=fault and (node=s1 or not text~\"x y\")", "at>5s", `text="a\x00"`, "not(((", "size>=\"1\"", "a\xff=b",
		"kind!==x",
	} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		p, err := trace.ParsePredicate(text)
		if err == nil {
			p(1, trace.Event{Kind: trace.Log, Node: "s1"})
			negated, err := trace.ParsePredicate("not (" + text + ")")
			if err != nil || negated(1, trace.Event{Kind: trace.Log}) == p(1, trace.Event{Kind: trace.Log}) {
				t.Errorf("ParsePredicate(not (%s)): error = %v, want a predicate with the opposite result", text, err)
			}
			return
		}
		var perr *trace.PredicateError
		if !errors.As(err, &perr) || perr.Column < 0 || perr.Column > utf8.RuneCountInString(perr.Text) {
			t.Errorf("ParsePredicate(%q) = %v, want a PredicateError with a column inside the text", text, err)
		}
	})
}
