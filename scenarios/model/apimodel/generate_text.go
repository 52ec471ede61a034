package apimodel

import (
	"encoding/json"
	"strings"
)

// A nameKind is a kind of name that may get a suffix.
type nameKind int

const (
	keyKind nameKind = iota
	nodeKind
	serviceKind
	serviceIDKind
	checkIDKind
)

type plainName struct {
	kind nameKind
	name string
}

// awkward appends one of its suffixes to a plain name.
func (g *Generator) awkward(kind nameKind, name string) string {
	return name + pick(g, g.suffixesOf(kind, name)...)
}

// suffixesOf returns what this history appends to a plain name. The results are legal, but easy to confuse with each
// other. A name keeps its few suffixes, so that requests still meet.
func (g *Generator) suffixesOf(kind nameKind, name string) []string {
	key := plainName{kind, name}
	if g.suffixes[key] == nil {
		g.suffixes[key] = g.chooseSuffixes(kind)
	}
	return g.suffixes[key]
}

func (g *Generator) chooseSuffixes(kind nameKind) []string {
	switch {
	case g.oneIn(3):
		return []string{""}
	case kind != nodeKind && g.oneIn(2):
		return []string{"", "", "", "\x00", "\x00a"}
	}
	return pick(g,
		[]string{"i", "i", "İ"},          // equal in lower case, but not by strings.EqualFold
		[]string{"s", "s", "ſ"},          // the reverse
		[]string{"", "", " %2F?#/é"},     // special in a URL
		[]string{"", "", `"\<&`},         // special in JSON and in rules
		[]string{"", "", longText[:299]}, // its length does not fit in a byte
	)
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
