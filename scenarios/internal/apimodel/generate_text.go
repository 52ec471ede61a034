package apimodel

import (
	"encoding/json"
	"strings"
)

// suffixes holds, for each kind of name, what a history appends to the few plain names. The results are legal, but
// easy to confuse with each other. A history has one set for each kind, so that its requests still meet.
type suffixes struct{ key, node, service, serviceID, checkID []string }

func (g *Generator) chooseSuffixes() suffixes {
	printable := [][]string{
		{"i", "i", "İ"},          // equal in lower case, but not by strings.EqualFold
		{"s", "s", "ſ"},          // the reverse
		{"", "", " %2F?#/é"},     // special in a URL
		{"", "", `"\<&`},         // special in JSON and in rules
		{"", "", longText[:299]}, // its length does not fit in a byte
	}
	zeroBytes := []string{"", "", "", "\x00", "\x00a"}
	set := func(allowsZero bool) []string {
		switch {
		case g.oneIn(2):
			return []string{""}
		case allowsZero && g.oneIn(2):
			return zeroBytes
		}
		return pick(g, printable...)
	}
	return suffixes{key: set(true), node: set(false), service: set(true), serviceID: set(true), checkID: set(true)}
}

var longText = strings.Repeat("long ", 1000) + "text"

// text picks one of the usual values of a field for free text, or rarely an awkward one.
func (g *Generator) text(usual ...string) string {
	return rarely(g, 8, pick(g, "", " ", "a\x00b", "line\r\n\x1b[0m", "<é\u2028\"\\", longText), pick(g, usual...))
}

// nested generates an object whose content is free, up to nearly the depth that a request may have.
func (g *Generator) nested() json.RawMessage {
	depth := pick(g, 0, 1, 45)
	return json.RawMessage(`{"a":` + strings.Repeat(`[{"b":`, depth) + pick(g, `1`, `"\u0000"`, `1.5`) +
		strings.Repeat(`}]`, depth) + `}`)
}
